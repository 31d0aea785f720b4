/** The public interface of a node of `hearsay`. */
import type { Agent } from '../base/agent.ts';
import type { Group } from '../extensions/groups/group-types.ts';
import type { AcceptOptions, OpenOptions } from '../extensions/groups/group-manager.ts';
import type { Me } from '../extensions/devices/me-types.ts';
import { GOSSIP_NODE, type GossipNode } from '../node/api/gossip-node.ts';
import type { AppOf } from './app-types.ts';
import type { InGroup, RunOptions } from '../extensions/in-group/in-group-types.ts';

/** One node. Make it with {@link createNode}; `await using` closes it. @category Basics */
export interface HearsayNode extends GossipNode {
  /** Devices: The node's user, with all their devices. @beta */
  readonly me: Me;
  /** Groups: The local names of your groups, sorted, without those of `me.hidden`. @beta */
  readonly groups: readonly string[];
  /**
   * Groups: Opens a group of friends. Creates it the first time. The name is a local label: your friends can use
   * another one.
   * @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_CLOSED`, and with `create: false` `HEARSAY_NOT_A_MEMBER`
   * @beta
   */
  group<T = unknown>(name: string, options?: OpenOptions<T>): Promise<Group<T>>;
  /**
   * Groups: Joins a group by a link from `group.invite()`. Resolves once the history has arrived, or after 5 s. The
   * inviter's node must be running, or, for a link with `anyMember`, the node of a member whom the link names. From
   * then on, the same link opens the group, as its name does. You make no friend.
   * @throws HearsayError `HEARSAY_GROUP_EXISTS` if the name is taken by a group of yours: the link is still good, so
   *   choose another name with `as`, or add `bring`. `HEARSAY_BAD_INVITE`, `HEARSAY_INVITE_USED`,
   *   `HEARSAY_INVITE_EXPIRED`, `HEARSAY_UNREACHABLE`, `HEARSAY_OVERLOADED` if the group is full, and what
   *   `pals.redeem` throws
   * @beta
   */
  accept<T = unknown>(link: string, options?: AcceptOptions<T>): Promise<Group<T>>;
  /**
   * Groups: Runs an app from `withGossip` in a group. Its messages are entries of the group's log, so they are
   * end-to-end encrypted, and reach newcomers, keepers, own devices and backups. Resolves once the app has handled all
   * of its messages that this device stores. The app closes with the group, and `leave()` deletes what it saved.
   * @throws HearsayError `HEARSAY_NOT_SUPPORTED` for `pass`, `durable: false` or a group of protocol v1,
   *   `HEARSAY_CLOSED` for a closed group, and the errors of `run` without the option `in`
   * @beta
   */
  run<A extends Agent>(name: string, agent: A, options: Required<RunOptions>): Promise<InGroup & AppOf<A>>;
  /**
   * Runs an agent. Its name is its topic, and the same for all users of the app.
   * @throws HearsayError `HEARSAY_BAD_CONFIG` for the name (1 to 64 bytes) or an unknown option, `HEARSAY_CLOSED`,
   *   and `HEARSAY_ALREADY_RUNNING`, also for the node's own agents such as `pals`. If `onInit` or `onLoad` failed:
   *   `HEARSAY_AGENT_FAILED`, unless their error is a `HearsayError`
   */
  run<A extends Agent>(name: string, agent: A, options?: RunOptions): Promise<AppOf<A>>;
}

/** The members of its facade. */
export const NODE: Readonly<Record<keyof HearsayNode, true>> = {
  ...GOSSIP_NODE,
  me: true,
  groups: true,
  group: true,
  accept: true,
};
