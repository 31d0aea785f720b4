/** The eviction policy for links, which applies when `maxLinks` are open. Sans-I/O. */
import { ofLargestOwner } from '../../base/util/fair-eviction.ts';
import type { PeerId } from '../../base/ids.ts';
import type { ConnectionState } from './connection-table.ts';
import type { LinkNeed } from './inputs-and-effects.ts';

/**
 * The link to evict for a new connection: the oldest idle one of the address range with the most. If none is idle, a
 * `used` one yields to a needed one, or to one from a range with at least two fewer.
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
 * The address range that a connection counts against. A relay may lie about its callers, so all its connections count
 * as one range.
 */
export function rangeOf({ id, hostPrefix, relayHost }: ConnectionState): string {
  return relayHost ?? (hostPrefix === '' ? `connection ${id}` : hostPrefix);
}
