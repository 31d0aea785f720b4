/**
 * A device that asks to join a group lists its user's other devices, called its siblings (docs/protocol/joining.md,
 * "Siblings"). This stops a removed user from returning through an old invite link with a new device. The group has
 * never seen that device, and once admitted, it would add the user's removed devices again. So if an invite link would
 * refuse one of the siblings as removed, it must refuse the joining device, too. The list also stops a user with the
 * read-only role from gaining the right to write through an invite link. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { MAX_PATH_BYTES } from '../../../marks/reserved-paths.ts';
import type { MembershipLog } from './membership-log.ts';

/** The number of hex digits to which a sibling's peer id is shortened, so that several fit a path (our choice). */
const ID_DIGITS = 8;

type OwnDevices = Readonly<Record<'inside' | 'all', readonly PeerId[]>>;

/**
 * Appends a segment with the siblings' shortened ids to a subscription path, as far as the path has room. Current
 * devices come first. The path of a device without siblings stays as it is.
 * @param own the user's current devices (`inside`), and those together with the former ones (`all`)
 */
export function withSiblings(path: string, our: PeerId, own: OwnDevices | undefined): string {
  const siblings = siblingsOf(our, own);
  return siblings === '' ? path : `${path}/${siblings}`.slice(0, MAX_PATH_BYTES);
}

export function siblingsOf(our: PeerId, own: OwnDevices | undefined): string {
  const siblings = [...new Set(own && [...own.inside, ...own.all])].filter((device) => device !== our);
  return siblings.map((device) => device.slice(0, ID_DIGITS)).join();
}

/**
 * Finds a requester's siblings among current and former members. Spare keys and merely claimed devices, which have
 * signed no profile, are left out: they look expelled once their user has left voluntarily.
 * @param segment shortened peer ids, separated by commas
 */
export function siblingsIn(log: MembershipLog, segment: string = ''): readonly PeerId[] {
  const ids = segment.split(',');
  const named = [...log.members.values()].filter(({ device }) => ids.includes(device.slice(0, ID_DIGITS)));
  const wasInvited = (device: PeerId): boolean => log.grants.some((grant) => grant.device === device && !grant.isOwn);
  return named.flatMap(({ device, person }) =>
    (device === person && wasInvited(device)) || log.hasProfile(device) ? device : [],
  );
}

/**
 * Whether one of the {@link siblingsIn} is a reader. A link must then refuse the device: it would join as a new
 * `member`, and merging the two people would lift the user's role.
 */
export function hasReaderSibling(log: MembershipLog, device: PeerId, siblings: readonly PeerId[]): boolean {
  return !log.mayRead(device) && siblings.some((one) => log.roles?.roleOf(one) === 'reader');
}
