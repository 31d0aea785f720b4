/** Compares the user's devices in one group with those in the device group of `node.me`. */
import { claimantOf, isUnanswered, type Grant } from '../groups/membership/grants.ts';
import type { MembershipLog } from '../groups/membership/membership-log.ts';
import type { GroupProtocol } from '../groups/protocol-versions.ts';
import type { PeerId } from '../../base/ids.ts';

export interface DeviceDifferences {
  /** The user's devices that were never in the group. One that was removed or left returns only on request. */
  readonly missing: readonly PeerId[];
  /**
   * The claims that this device should sign for the user's devices that joined as other people, each with the grant to
   * sign under. A claim makes two people one, and lets the claimed device remove the signer if that gets lost.
   */
  readonly apart: readonly { readonly device: PeerId; readonly under: string }[];
  /** Devices and backup keys that are no longer the user's, and are still in the group. */
  readonly lost: readonly PeerId[];
}

/**
 * Finds the changes that would bring a group in line with the device group.
 * @param wanted the user's devices that should be in the group
 * @param out devices and backup keys that are no longer the user's
 */
export function differencesIn(
  group: MembershipLog,
  our: PeerId,
  wanted: readonly PeerId[],
  out: readonly PeerId[],
  { roles }: GroupProtocol,
): DeviceDifferences {
  if (!group.mayRead(our)) return { missing: [], apart: [], lost: [] };
  const open = group.grants.filter(({ isOpen }) => isOpen);
  const firstOf = (device: PeerId): number => open.findIndex((grant) => grant.device === device);
  // Under v2 a device signs only under its first grant, so a claim of an earlier device would give it nothing.
  const isMutual = roles !== undefined;
  const held = open.filter((one) => one.device === our && !isUnanswered(one) && !group.isUndone(one.id));
  const ours = new Map((isMutual ? held.toReversed() : [open[firstOf(our)]!]).map((one) => [claimantOf(one), one.id]));
  const claimsOf = (device: PeerId): DeviceDifferences['apart'] =>
    group.mayRead(device) && (isMutual || firstOf(device) > firstOf(our))
      ? [...ours]
          .filter(([person]) => !open.some((grant) => grant.device === device && claimantOf(grant) === person))
          .map(([, under]) => ({ device, under }))
      : [];
  return {
    missing: wanted.filter((device) => !group.members.has(device)),
    apart: wanted.flatMap(claimsOf),
    lost: out.filter((device) => group.isIn(device)),
  };
}

/**
 * The lost devices that are in a group, and the devices that they claimed there without the device group knowing, such
 * as a thief's second device.
 * @param deviceGroup the membership log of the device group
 * @param backups ids of grants for backups that go on working
 */
export function withDependentDevices(
  group: MembershipLog,
  deviceGroup: MembershipLog,
  lost: readonly PeerId[],
  backups: readonly string[],
): readonly PeerId[] {
  const found = new Set(lost);
  // One pass is enough, since each grant comes after that of its signer.
  for (const { id, device, under, isOwn } of group.grants) {
    const isVouchedFor = deviceGroup.isIn(device) || backups.includes(id);
    const hasOtherGrant = (): boolean =>
      group.grants.some((one) => one.device === device && one.isOpen && !(one.isOwn && found.has(one.under!.device)));
    if (isOwn && under !== undefined && found.has(under.device) && !isVouchedFor && !hasOtherGrant()) found.add(device);
  }
  return [...found].filter((device) => group.isIn(device));
}

/** The open grants of the devices that were restored from a backup of `maker`. `under` is the backup's grant. */
export function restoredFrom(group: MembershipLog, maker: PeerId): readonly Grant[] {
  return group.grants.filter(
    ({ isOpen, under }) => isOpen && under?.under?.device === maker && group.isSpare(under.device),
  );
}
