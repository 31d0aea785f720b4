/**
 * A device that asks to join a group lists its user's other devices, called its siblings (docs/protocol/joining.md,
 * "Siblings"). This stops a removed user from returning through an old invite link with a new device. The group has
 * never seen that device, and once admitted, it would add the user's removed devices again. So if an invite link would
 * refuse one of the siblings as removed, it must refuse the joining device, too. The list also stops a user with the
 * read-only role from gaining the right to write through an invite link. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import { MAX_PATH_BYTES } from '../../marks/reserved-paths.ts';
import type { MembershipLog } from '../membership/membership-log.ts';

/**
 * A device that asks to join a group lists the peer ids of its user's other devices in a subscription path. Each id is
 * shortened to this many hex digits, so that several fit within the maximum length of a path (our choice).
 */
const ID_DIGITS = 8;

type OwnDevices = Readonly<Record<'inside' | 'all', readonly PeerId[]>>;

/**
 * Appends the shortened peer ids of the user's other devices to the subscription path by which this device asks to join
 * a group. The ids form one comma-separated segment, which is cut off at the maximum length of a path, so current
 * devices come before former ones. If the user has never had another device, the path is returned unchanged.
 * @param own the user's devices: `inside` lists the current ones, and `all` both the current and the former ones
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
 * Finds the user's other devices, as listed in a request to join, among the group's current and former members. The
 * spare keys of backups are left out, and are recognised by having signed no profile. When a user leaves voluntarily,
 * another member removes that user's spare keys. This would look as if the user had been expelled, although the user is
 * free to return through any invite link. For the same reason, a device is left out if a member only ever claimed it as
 * their own, and it has signed no profile, as when it was offline throughout. The membership log counts such a device
 * as a separate person, so it looks expelled once its user has left the group with all devices.
 * @param segment the last segment of the request's path: shortened peer ids, separated by commas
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
 * Whether a device that asks to join has a sibling that is in the group as a reader. An invite link must refuse such a
 * device: it would join as a new person with the role `member`, and merging the two people would lift the user's role.
 * @param siblings the result of {@link siblingsIn}
 */
export function hasReaderSibling(log: MembershipLog, device: PeerId, siblings: readonly PeerId[]): boolean {
  return !log.mayRead(device) && siblings.some((one) => log.roles?.roleOf(one) === 'reader');
}
