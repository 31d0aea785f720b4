/** The public interface of a node, as `createNode` returns it. */
import type { Observable } from 'rxjs';
import type { Agent } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import type { Group } from '../../extensions/groups/group-types.ts';
import type { AcceptOptions, OpenOptions } from '../../extensions/groups/group-manager.ts';
import type { Me } from '../../extensions/devices/me-types.ts';
import type { Link, NodeMetrics } from '../../base/metrics-types.ts';
import type { NearbyPerson } from '../../network/nearby/nearby-types.ts';
import type { PalsHandle } from '../../pals/pals-handle.ts';
import type { NodeEvent } from '../../network/peers/node-events.ts';
import type { JoinOptions, Topic } from '../topics/topic-types.ts';
import type { AppOf } from '../handles/running-app.ts';
import type { NodeReach } from '../handles/offline-delivery-status.ts';
import type { InGroup, RunOptions } from '../options/run-agent-options.ts';
import type { SeenHandle } from '../handles/seen-handle.ts';

/** One node. Make it with {@link createNode}; `await using` closes it. @category Basics */
export interface HearsayNode extends AsyncDisposable {
  /** The node's peer id, which is its public key. */
  readonly id: PeerId;
  /** The user's display name: from the options, or the last {@link rename}. */
  readonly name: string;
  /** The node's user, with all their devices. @beta */
  readonly me: Me;
  /** The addresses at which others can dial the node, best first, each with its peer id. @category Networks */
  readonly addresses: readonly string[];
  /**
   * Says which peers can connect to the node, and how to make it reachable for more, in words to show to the user. The
   * event `addresses` signals that it may have changed.
   * @category Networks
   */
  readonly reach: NodeReach;
  /** The friends of this node's user. */
  readonly pals: PalsHandle;
  /**
   * The node's events: links that come up or go down, failed dials, refused peers and more. A hot Observable, which
   * completes as soon as the node begins to close. For the `damaged` of a start, subscribe as soon as `createNode`
   * resolves.
   */
  readonly events$: Observable<NodeEvent>;
  /**
   * People in your network who look for friends now. While you subscribe, for ten minutes at most, they see your
   * `name`, too. Stay subscribed until they have accepted you. In Node it needs the package `multicast-dns`, and
   * browsers cannot do it: then it fails with `HEARSAY_NOT_SUPPORTED`.
   * @category Networks
   * @example
   * const [bob] = await firstValueFrom(node.nearby$.pipe(filter((people) => people.length > 0)));
   * const { code, accept } = await bob.greet(); // starts pairing: once he does too, both see the same digits
   * await accept(); // both press "yes", and are pals
   */
  readonly nearby$: Observable<readonly NearbyPerson[]>;
  /** The peers to which the node has a link now. @category Networks */
  readonly peers: readonly PeerId[];
  /**
   * Lists each link: direct or relayed by a friend, its address, bytes and round trip. Each call also pings the peers.
   * @category Networks
   */
  links(): readonly Link[];
  /** The node's counters and gauges, for a page or a monitoring system. @category Advanced */
  metrics(): NodeMetrics;
  /** The size of the seen-set over all agents: the rumors that the node will not deliver again. */
  readonly seenCount: number;
  /** The seen-set of the agent with this name. The agent need not be running. */
  seen(name: string): SeenHandle;
  /**
   * Gives the user another name, which the user's friends and everybody in the user's groups see. The new name survives
   * restarts, until `createNode` gets a `name` that differs from the one it got at this start.
   * @param name 1 to 64 bytes, without control characters
   * @throws HearsayError `HEARSAY_BAD_CONFIG`
   */
  rename(name: string): Promise<void>;
  /** The local names of your groups, sorted, without those of `me.hidden`. @beta */
  readonly groups: readonly string[];
  /**
   * Opens a group of friends. Creates it the first time. The name is a local label: your friends can use another one.
   * @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_CLOSED`, and with `create: false` `HEARSAY_NOT_A_MEMBER`
   * @beta
   */
  group<T = unknown>(name: string, options?: OpenOptions<T>): Promise<Group<T>>;
  /**
   * Joins a group by a friend's link, from `group.invite()`. Resolves once the history has arrived, or after 5 s. The
   * friend's node must be running, or, for a link with `anyMember`, the node of a member whom the link names. From then
   * on, the same link opens the group, as its name does. You also become friends, so apps that share with friends also
   * share with the inviter.
   * @throws HearsayError `HEARSAY_GROUP_EXISTS` if the name is taken by a group of yours: the link is still good, so
   *   choose another name with `as`. `HEARSAY_BAD_INVITE`, `HEARSAY_INVITE_USED`, `HEARSAY_INVITE_EXPIRED`,
   *   `HEARSAY_UNREACHABLE`, `HEARSAY_OVERLOADED` if the group is full, and what `pals.redeem` throws
   * @beta
   */
  accept<T = unknown>(link: string, options?: AcceptOptions<T>): Promise<Group<T>>;
  /**
   * Runs an app from `withGossip` in a group. Its messages are entries of the group's log, so they are end-to-end
   * encrypted, and reach newcomers, keepers, own devices and backups. Resolves once the app has handled all of its
   * messages that this device stores. The app closes with the group, and `leave()` deletes what it saved.
   * @throws HearsayError `HEARSAY_NOT_SUPPORTED` for `pass`, `durable: false` or a group of protocol v1,
   *   `HEARSAY_CLOSED` for a closed group, and the errors of `run` without the option `in`
   * @beta
   */
  run<A extends Agent>(name: string, agent: A, options: Required<RunOptions>): Promise<InGroup & AppOf<A>>;
  /**
   * Runs an agent. Its name is its topic, and the same for all users of the app.
   * @throws HearsayError `HEARSAY_BAD_CONFIG` for the name (1 to 64 bytes) or an unknown option, `HEARSAY_CLOSED`, and
   *   `HEARSAY_ALREADY_RUNNING`, also for the node's own agents such as `pals` and `groups`. If `onInit` or `onLoad`
   *   failed: `HEARSAY_AGENT_FAILED`, unless their error is a `HearsayError`
   */
  run<A extends Agent>(name: string, agent: A, options?: RunOptions): Promise<AppOf<A>>;
  /**
   * Joins a topic, where all members get the same messages, without writing an agent. Joining twice shares one
   * overlay.
   * @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_BAD_ADDRESS`, `HEARSAY_ALREADY_RUNNING` when an agent has the
   *   name, `HEARSAY_CLOSED`
   * @category Networks
   */
  join(options: JoinOptions): Promise<Topic>;
  /**
   * Shuts the node down, as `await using` does. It first finishes a handler with `waits`
   * (docs/reference/events.md#waiting-for-a-handler). It waits up to `limits.closeTimeoutMs` for its agents to handle
   * the requests and messages that are already queued, and by default up to 30 s more while their queues shrink. A
   * message that arrives later waits in the log for the next start. The node then tells peers that it is going offline,
   * and closes its apps, groups, links and storage. It is safe to call twice, and while an app is still starting.
   * @throws HearsayError `HEARSAY_STORE_FAILED` if an app's last write fails after its `events$` has completed. The
   *   node is closed all the same
   */
  close(): Promise<void>;
}

/** A node from `hearsay/gossip`, which has no groups and no linked devices. @category Basics */
export interface GossipNode extends Omit<HearsayNode, 'me' | 'groups' | 'group' | 'accept' | 'run'> {
  /**
   * Runs an agent among friends. Its name is its topic, and the same for all users of the app. The option `in` fails
   * with `HEARSAY_NOT_SUPPORTED`.
   * @throws HearsayError as {@link HearsayNode.run} does
   */
  run<A extends Agent>(name: string, agent: A): Promise<AppOf<A>>;
}

/** The members of a node's facade. */
export const GOSSIP_NODE: Readonly<Record<keyof GossipNode, true>> = {
  id: true,
  name: true,
  rename: true,
  addresses: true,
  reach: true,
  pals: true,
  events$: true,
  nearby$: true,
  peers: true,
  links: true,
  metrics: true,
  seenCount: true,
  seen: true,
  run: true,
  join: true,
  close: true,
  [Symbol.asyncDispose]: true,
};

export const NODE: Readonly<Record<keyof HearsayNode, true>> = {
  ...GOSSIP_NODE,
  me: true,
  groups: true,
  group: true,
  accept: true,
};
