/** Compares the user's devices in one group with those in the device group of `node.me`. */
import { claimantOf } from '../membership/grants.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import type { GroupProtocol } from '../protocol-versions.ts';
import type { PeerId } from '../../base/ids.ts';

export interface DeviceDifferences {
  /**
   * The user's devices that were never in the group. A device that was removed or has left is not listed, since it is
   * admitted again only at the user's request.
   */
  readonly missing: readonly PeerId[];
  /**
   * The user's devices that joined the group separately, and so count as another person there. This device can claim
   * such a device as the user's own only if its own grant comes first in the membership log, so the list has only
   * devices with a later grant.
   */
  readonly apart: readonly PeerId[];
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
  { claimsDevices }: GroupProtocol,
): DeviceDifferences {
  if (!group.mayRead(our)) return { missing: [], apart: [], lost: [] };
  const open = group.grants.filter(({ isOpen }) => isOpen);
  // Finds the position of a device's first grant that has not ended, which decides to which person the device belongs.
  // The position matters because a device can claim another one for its own person only if the claiming device's first
  // grant comes earlier.
  const firstOf = (device: PeerId): number => open.findIndex((grant) => grant.device === device);
  const ours = open[firstOf(our)]!;
  const isClaimed = (device: PeerId): boolean =>
    open.some((grant) => grant.device === device && claimantOf(grant) === claimantOf(ours));
  const isApart = (device: PeerId): boolean =>
    claimsDevices && group.mayRead(device) && firstOf(device) > firstOf(our) && !isClaimed(device);
  return {
    missing: wanted.filter((device) => !group.members.has(device)),
    apart: wanted.filter(isApart),
    lost: out.filter((device) => group.isIn(device)),
  };
}

/**
 * The devices to remove from a group: the lost ones, and any device that a lost one has added there as the user's own
 * but that is missing from the user's list of devices, such as a thief's second device.
 * @param deviceGroup the membership log of the hidden group of the user's devices
 * @param backups ids of grants for backups that go on working
 */
export function withDependentDevices(
  group: MembershipLog,
  deviceGroup: MembershipLog,
  lost: readonly PeerId[],
  backups: readonly string[],
): readonly PeerId[] {
  const found = new Set(lost);
  // One pass over the grants finds even the devices that were added indirectly, since each grant comes after that of
  // its signer.
  for (const { id, device, under, isOwn } of group.grants) {
    const isVouchedFor = deviceGroup.isIn(device) || backups.includes(id);
    const hasOtherGrant = (): boolean =>
      group.grants.some((one) => one.device === device && one.isOpen && !(one.isOwn && found.has(one.under!.device)));
    if (isOwn && under !== undefined && found.has(under.device) && !isVouchedFor && !hasOtherGrant()) found.add(device);
  }
  return [...found].filter((device) => group.isIn(device));
}
