/** The eviction policy for links, which applies when `maxLinks` are open. Sans-I/O. */
import { ofLargestOwner } from '../../base/util/fair-eviction.ts';
import type { PeerId } from '../../base/ids.ts';
import type { ConnectionState } from './connection-table.ts';
import type { LinkNeed } from './inputs-and-effects.ts';

/**
 * Chooses the link to evict for a new connection. The first choice is the oldest idle link of the IP address range that
 * has the most idle links. If none is idle, the candidate is chosen in the same way among the links that are in use but
 * not needed (the user neither added their peer nor named its address). That candidate is evicted only if the new
 * connection is needed, or comes from a range with at least two fewer such links.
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
 * The IP address range to which a connection is attributed when links are shared out fairly among ranges. A relay may
 * lie about its callers' addresses, so all connections through one relay count as one range.
 */
export function rangeOf({ id, hostPrefix, relayHost }: ConnectionState): string {
  return relayHost ?? (hostPrefix === '' ? `connection ${id}` : hostPrefix);
}
