/**
 * Removes a friend's lost devices from the groups in which the friend's `me.remove` cannot: those that the friend's
 * other devices are not in, or have joined as another person.
 */
import { devicesWith, peopleWith } from '../groups/membership/grants.ts';
import { idOfGroup } from '../groups/keys/group-credentials.ts';
import type { GroupRegistry } from '../groups/invites/group-registry.ts';
import type { RunningGroups } from '../groups/lifecycle/running-groups.ts';
import { shortHash } from '../groups/keys/keyring.ts';
import type { PeerId } from '../../base/ids.ts';

/** A friend's report that some of that friend's own devices are lost, and should be removed from groups. */
export interface DeviceLoss {
  readonly lost: readonly PeerId[];
  /** The devices that a friend still uses, according to that friend's report that other devices of theirs are lost. */
  readonly inside: readonly PeerId[];
  /** The groups in which the friend's other devices remove the lost ones, each as a {@link groupTag}. All if absent. */
  readonly covered: readonly string[] | undefined;
}

interface LossPort {
  readonly our: PeerId;
  readonly registry: GroupRegistry;
  readonly running: RunningGroups;
}

/** A hash that names a group to one friend, who recognises it only as a member. Friends cannot compare lists. */
export function groupTag(friend: PeerId, group: string): string {
  return shortHash(new TextEncoder().encode(`hearsay/2 covered group\0${friend}${group}`)).slice(0, 12);
}

/**
 * The key in a group's shared map that marks a friend's device as lost. In the membership log, its removal looks like
 * that of a whole person, whose devices return with the next invite.
 */
export function lostKey(device: PeerId): string {
  return `lost/${device}`;
}

/** Removes a friend's lost devices where no device of the friend can. Without the authority, raises `lost-device`. */
export async function removeLost(port: LossPort, loss: DeviceLoss, onWait: () => void): Promise<void> {
  if (loss.lost.length === 0) return;
  await Promise.all(
    [...port.registry.groups].map(([name, saved]) =>
      removeFrom(name, port, loss, loss.covered?.includes(groupTag(port.our, idOfGroup(saved))) ?? true, onWait),
    ),
  );
}

async function removeFrom(
  name: string,
  { our, running }: LossPort,
  loss: DeviceLoss,
  isCovered: boolean,
  onWait: () => void,
): Promise<void> {
  const { lost, inside } = loss;
  const group = await running.openForFriends(name);
  // The group may have been closed until now, and the removal keeps only the messages that this device has seen.
  if (lost.some((device) => group.shell.members.isIn(device))) await group.barrier.unheard(() => [], true);
  const { members } = group.shell;
  // A device that was admitted but never signed a profile may not know that the group exists.
  const present = inside.filter((device) => members.isIn(device) && members.hasProfile(device));
  const peopleOf = (device: PeerId): readonly string[] => peopleWith(members.grants, (one) => one === device);
  const mayRemove = (device: PeerId): boolean =>
    present.some((own) => peopleOf(device).every((person) => peopleOf(own).includes(person)));
  // Leave it to the friend where possible: a removal by this node would also revoke the lost device's backup, which
  // the friend may just have restored.
  if (isCovered && present.length === 0) return;
  const stuck = lost.filter((device) => members.isIn(device) && !mayRemove(device));
  const whole = devicesWith(stuck, members.grants);
  if (whole.length === 0 || whole.includes(our)) return;
  const devices = present.some((device) => whole.includes(device)) ? stuck : whole;
  const { person } = members.members.get(devices[0]!)!;
  const sign = (): Promise<void> =>
    group.command((core) => {
      const isIn = devices.some((device) => core.members.isIn(device));
      if (isIn && core.membership.refusalToRemove(devices) === undefined) core.membership.remove(devices);
      for (const device of lost) if (devices.includes(device)) core.map.noteOwn(lostKey(device), true);
    });
  const mayCut = group.shell.core.membership.refusalToRemove(devices) === undefined;
  await group.barrier.removeAutomatically(mayCut ? devices : [], sign, onWait);
  const reason = 'this person has lost a device, which still reads the group. Ask their inviter to remove it';
  if (devices.some((device) => group.shell.members.isIn(device))) group.warn({ name: 'lost-device', person, reason });
}
