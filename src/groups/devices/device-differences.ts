/** Compares our user's devices in one group with those of `node.me`. */
import { claimantOf } from '../membership/grants.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import type { GroupProtocol } from '../protocol.ts';
import type { PeerId } from '../../base/ids.ts';

export interface DeviceDifferences {
  /** Devices of ours that were never in. One that was removed, or left, comes back only at the user's word. */
  readonly missing: readonly PeerId[];
  /** Devices of ours that joined on their own, later in the log than this one, and count as another person. */
  readonly apart: readonly PeerId[];
  /** Devices and backup keys that are not ours any more, and are still in. */
  readonly lost: readonly PeerId[];
}

/**
 * @param wanted our devices that should be in the group
 * @param out devices and backup keys that were ours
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
  // Members show a device under its first open grant. So a later person can join an earlier one, and not the reverse.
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
 * Those of the lost devices that are in a group, and the devices that they let in as their own without `node.me`
 * knowing. A thief's second device would be one of these.
 * @param mine the group of our devices
 * @param backups ids of grants for backups that go on working
 */
export function withDependentDevices(
  group: MembershipLog,
  deviceGroup: MembershipLog,
  lost: readonly PeerId[],
  backups: readonly string[],
): readonly PeerId[] {
  const found = new Set(lost);
  // A grant comes after that of its signer.
  for (const { id, device, under, isOwn } of group.grants) {
    const isVouchedFor = deviceGroup.isIn(device) || backups.includes(id);
    const hasOtherGrant = (): boolean =>
      group.grants.some((one) => one.device === device && one.isOpen && !(one.isOwn && found.has(one.under!.device)));
    if (isOwn && under !== undefined && found.has(under.device) && !isVouchedFor && !hasOtherGrant()) found.add(device);
  }
  return [...found].filter((device) => group.isIn(device));
}
