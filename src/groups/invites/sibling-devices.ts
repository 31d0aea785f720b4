/**
 * A newcomer names its user's other devices, its siblings, when it asks for admission (docs/protocol/joining.md,
 * "Siblings"). A device that was restored or linked after its person's removal is unknown to the group, and would
 * readmit its siblings once it is in. So an invite link that refuses a sibling must refuse the newcomer, too. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import { MAX_PATH_BYTES } from '../../marks/reserved-paths.ts';
import type { MembershipLog } from '../membership/membership-log.ts';

/** The number of hex digits to which a sibling's peer id is shortened, so that several fit a path (our choice). */
const ID_DIGITS = 8;

/**
 * Appends a segment with the siblings' shortened ids to a subscription path, as far as the path has room. Current
 * devices come first. The path of a device without siblings stays as it is.
 * @param own the user's current devices (`inside`), and those together with the former ones (`all`)
 */
export function withSiblings(
  path: string,
  our: PeerId,
  own: Readonly<Record<'inside' | 'all', readonly PeerId[]>> | undefined,
): string {
  const siblings = [...new Set(own && [...own.inside, ...own.all])].filter((device) => device !== our);
  const ids = siblings.map((device) => device.slice(0, ID_DIGITS));
  return ids.length === 0 ? path : `${path}/${ids.join()}`.slice(0, MAX_PATH_BYTES);
}

/**
 * The current and former members that a segment from {@link withSiblings} names. Spare keys, which sign no profile, are
 * left out: another member removes them after their person has left, and that person may return by any link.
 */
export function siblingsIn(log: MembershipLog, segment: string = ''): readonly PeerId[] {
  const ids = segment.split(',');
  const named = [...log.members.values()].filter(({ device }) => ids.includes(device.slice(0, ID_DIGITS)));
  return named.flatMap(({ device, person }) => (device === person || log.hasProfile(device) ? device : []));
}
