/**
 * Adds to `node.reach` whether friends get the user's messages while this node is offline. Keepers store the messages
 * of groups, but not the rumors of apps that gossip outside a group.
 */
import type { Reach } from '../../network/peers/addresses/own-node-reachability.ts';

/**
 * The value of `node.reach`: who can connect to this node, and whether the messages that the user has sent still get to
 * friends after this node goes offline.
 * @category Networks
 */
export interface NodeReach extends Reach {
  /**
   * The names of the running apps whose messages no keeper stores, because the apps run outside a group. Sorted. Their
   * messages reach a friend only while a peer that has them and may forward them is online, too. Absent if there is no
   * such app.
   */
  readonly uncovered?: readonly string[];
}

/**
 * Takes the report of who can connect to this node (`reach`), and adds whether the messages that the user has sent will
 * still be delivered to friends after this node goes offline.
 * @param ofGroups a text for the user that answers this question for the groups that are open on this node
 * @param apps the names of the running apps that gossip outside any group, so that no keeper stores their messages
 */
export function withOffline(reach: Reach, ofGroups: string | undefined, apps: readonly string[]): NodeReach {
  if (apps.length === 0) return ofGroups === undefined ? reach : { ...reach, offline: ofGroups };
  const uncovered = apps.toSorted();
  if (ofGroups === undefined) return { ...reach, uncovered };
  const names = uncovered.map((name) => `"${name}"`).join(', ');
  const offline = `${ofGroups} Only groups are kept: what you share in ${names} reaches friends only while somebody who has it is online.`;
  return { ...reach, offline, uncovered };
}
