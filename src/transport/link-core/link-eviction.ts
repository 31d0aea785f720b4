/** Which link gives way when all places are taken. Pure. */
import { ofLargestOwner } from '../../base/util/largest-owner.ts';
import type { PeerId } from '../../base/ids.ts';
import type { ConnectionState } from './connections.ts';
import type { LinkNeed } from './events.ts';

/**
 * The link that ends for a new one: the oldest idle one of the address range that has the most. If none is idle, one
 * that is only used gives way to a needed one, or to one of a range that has fewer.
 * @param links the oldest first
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
 * The range that a connection counts for. A friend who carries may lie about who calls, so all that it brings counts as
 * one.
 */
export function rangeOf({ id, hostPrefix, carrier }: ConnectionState): string {
  return carrier ?? (hostPrefix === '' ? `connection ${id}` : hostPrefix);
}
