/** The entries of a group's map by which a member says that they go on in another group. Sans-I/O. */
import { isPeerId, type PeerId } from '../../../base/ids.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import type { SharedMap } from './shared-map.ts';

/** The key of a device's own notice. */
export const MOVED = 'moved';
/** The key of the copy `[device, successor]` of a notice whose device has signed out. */
export const MOVED_COPY = 'moved/copy';

export interface MoveNotice {
  readonly device: PeerId;
  /** A tag that only the new group's members recognise. A notice that 0.6 signed has the device's id. */
  readonly successor: unknown;
}

/** The newest first. A notice ends with its person's right to write, but not with its device. */
export function moveNoticesIn(map: SharedMap, members: MembershipLog): readonly MoveNotice[] {
  const entriesOf = (key: string): ReturnType<SharedMap['entriesOf']> =>
    map
      .entriesOf(key)
      .filter(({ by }) => members.roles?.roleOf(by) !== 'reader')
      .sort((a, b) => b.count - a.count || (a.by < b.by ? -1 : 1));
  const copies = entriesOf(MOVED_COPY).flatMap(({ value }) => {
    const [device, successor]: readonly unknown[] = Array.isArray(value) ? value : [];
    return isPeerId(device) && hasQuit(members, device) ? [{ device, successor }] : [];
  });
  return [...entriesOf(MOVED).map(({ by, value }) => ({ device: by, successor: value })), ...copies].filter(
    ({ device }) => members.isIn(device) || (hasQuit(members, device) && !isSilenced(members, device)),
  );
}

/** Whether a device is out by its own person's choice. */
export function hasQuit(members: MembershipLog, device: PeerId): boolean {
  return members.members.get(device)?.isIn === false && members.expulsions.every((one) => one.device !== device);
}

/** Whether the device's person has become a reader since, or was removed by somebody else. */
function isSilenced(members: MembershipLog, device: PeerId): boolean {
  const person = members.members.get(device)?.person;
  const all = [...members.members.values()].filter((one) => one.person === person);
  const inside = all.filter(({ isIn }) => isIn);
  if (inside.length > 0) return inside.some((one) => members.roles?.roleOf(one.device) === 'reader');
  return all.some((one) => !hasQuit(members, one.device));
}
