/** Completes `node.reach`: keepers store the messages of groups, and not those of apps that gossip by hops. */
import type { Reach } from '../network/peers/addresses/reachability.ts';

/** Who can reach a node, and what its friends get while it is offline. */
export interface NodeReach extends Reach {
  /**
   * The names of the running apps that keepers do not cover, sorted. Their messages reach a friend only while somebody
   * who has them and may pass them on is online, too. Absent if there is none.
   */
  readonly uncovered?: readonly string[];
}

/** @param ofGroups what the open groups say about going offline */
export function withOffline(reach: Reach, ofGroups: string | undefined, apps: readonly string[]): NodeReach {
  if (apps.length === 0) return ofGroups === undefined ? reach : { ...reach, offline: ofGroups };
  const uncovered = apps.toSorted();
  if (ofGroups === undefined) return { ...reach, uncovered };
  const names = uncovered.map((name) => `"${name}"`).join(', ');
  const offline = `${ofGroups} Only groups are kept: what you share in ${names} reaches friends only while somebody who has it is online.`;
  return { ...reach, offline, uncovered };
}
