/** The public interface of a node, as `createNode` returns it. */
import type { Observable } from 'rxjs';
import type { Agent } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import type { Link, NodeMetrics } from '../../base/metrics-types.ts';
import type { NearbyPerson } from '../../network/nearby/nearby-types.ts';
import type { PalsHandle } from '../../pals/pals-handle.ts';
import type { NodeEvent } from '../../network/peers/node-events.ts';
import type { JoinOptions, Topic } from '../topics/topic-types.ts';
import type { NodeReach } from '../handles/offline-delivery-status.ts';
import type { SeenHandle } from '../handles/seen-handle.ts';
import type { CoreAppOf } from './app-types.ts';

/** One node. Make it with {@link createNode}; `await using` closes it. @category Basics */
export interface GossipNode extends AsyncDisposable {
  /** The node's peer id, which is its public key. */
  readonly id: PeerId;
  /** The user's display name: from the options, or the last {@link rename}. */
  readonly name: string;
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
   * Gives the user another name, which the user's friends see. The new name survives restarts, until `createNode` gets
   * a `name` that differs from the one it got at this start.
   *
   * Groups: Everybody in the user's groups sees the name, too.
   * @param name 1 to 64 bytes, without control characters
   * @throws HearsayError `HEARSAY_BAD_CONFIG`
   */
  rename(name: string): Promise<void>;
  /**
   * Runs an agent. Its name is its topic, and the same for all users of the app.
   * @throws HearsayError `HEARSAY_BAD_CONFIG` for the name (1 to 64 bytes), `HEARSAY_CLOSED`, and
   *   `HEARSAY_ALREADY_RUNNING`, also for the node's own agents such as `pals`. If `onInit` or `onLoad` failed:
   *   `HEARSAY_AGENT_FAILED`, unless their error is a `HearsayError`
   */
  run<A extends Agent>(name: string, agent: A): Promise<CoreAppOf<A>>;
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
   * and closes its apps, links and storage. It is safe to call twice, and while an app is still starting.
   *
   * Groups: It also closes the node's groups.
   * @throws HearsayError `HEARSAY_STORE_FAILED` if an app's last write fails after its `events$` has completed. The
   *   node is closed all the same
   */
  close(): Promise<void>;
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
