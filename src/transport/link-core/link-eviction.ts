/** The eviction policy for links, which applies when `maxLinks` are open. Sans-I/O. */
import { ofLargestOwner } from '../../base/util/fair-eviction.ts';
import type { PeerId } from '../../base/ids.ts';
import type { ConnectionState } from './connection-table.ts';
import type { LinkNeed } from './inputs-and-effects.ts';

/**
 * Chooses the link to evict for a new connection. A link is *needed* if the user added its peer or named its address,
 * and is never evicted. Any other link is *used* while the peer or a local agent uses it, and *idle* otherwise.
 *
 * The first choice is the oldest idle link of the IP address range that has the most idle links. If none is idle, a
 * used link is chosen in the same way. That one is evicted only if the new connection is needed, or comes from a range
 * with at least two fewer used links.
 * @param links oldest first
 */
export function linkToEvict(
  links: ReadonlyMap<PeerId, ConnectionState>,
  newcomer: ConnectionState,
  needOf: (peer: PeerId) => LinkNeed,
): ConnectionState | undefined {
  const all = Array.from(links, ([peer, link]) => ({ link, need: needOf(peer) }));
  const those = (need: LinkNeed): ConnectionState[] => all.filter((each) => each.need === need).map(({ link }) => link);
  const [idle] = ofLargestOwner(those('idle'), rangeOf);
  if (idle !== undefined) return idle;
  const used = those('used');
  const busiest = ofLargestOwner(used, rangeOf);
  const own = used.filter((link) => rangeOf(link) === rangeOf(newcomer)).length;
  const isNeeded = newcomer.peer !== undefined && needOf(newcomer.peer) === 'needed';
  return isNeeded || busiest.length > own + 1 ? busiest[0] : undefined;
}

/**
 * The IP address range under which a connection is counted. When a limit on connections is reached, the range that has
 * the most loses one. A relay may lie about its callers' addresses, so all connections through one relay count as one
 * range.
 */
export function rangeOf({ id, hostPrefix, relayHost }: ConnectionState): string {
  return relayHost ?? (hostPrefix === '' ? `connection ${id}` : hostPrefix);
}
