/** Compares a group's members with this device's neighbours in the group's overlay. Sans-I/O. */
import type { PeerId } from '../../base/ids.ts';
import { ENOUGH_NEIGHBORS } from '../../network/hyparview/protocol/neighbor-search.ts';
import type { MembershipLog } from '../membership/membership-log.ts';

/**
 * Lists the group's other member devices that are not among this device's neighbours in the overlay. A backup's spare
 * key has a grant like a device, but is never online, so it is left out.
 */
export function distantMembers(log: MembershipLog, our: PeerId, neighbours: readonly PeerId[]): readonly PeerId[] {
  const near = new Set([our, ...neighbours]);
  return [...log.members.keys()].filter((device) => !near.has(device) && log.isIn(device) && !log.isSpare(device));
}

/**
 * Whether so many neighbours are non-members that they could cut this device off from the other members. Removed
 * devices stay in the overlay, where HyParView takes them for useful neighbours, but they cannot relay anything.
 */
export function mayBeEclipsed(log: MembershipLog, neighbours: readonly PeerId[]): boolean {
  return neighbours.filter((peer) => log.isOutside(peer)).length >= ENOUGH_NEIGHBORS;
}
