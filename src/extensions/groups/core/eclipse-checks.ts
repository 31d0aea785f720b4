/** Compares a group's members with this device's neighbours in the group's overlay. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import { ENOUGH_NEIGHBORS } from '../../../network/hyparview/protocol/neighbor-search.ts';
import type { MembershipLog } from '../membership/membership-log.ts';

/** The other members that are no neighbours. The spare keys of backups are never online, and are left out. */
export function distantMembers(log: MembershipLog, our: PeerId, neighbours: readonly PeerId[]): readonly PeerId[] {
  const near = new Set([our, ...neighbours]);
  return [...log.members.keys()].filter((device) => !near.has(device) && log.isIn(device) && !log.isSpare(device));
}

/** Whether removed devices, which stay in the overlay but relay nothing, could cut this device off from the members. */
export function mayBeEclipsed(log: MembershipLog, neighbours: readonly PeerId[]): boolean {
  return neighbours.filter((peer) => log.isOutside(peer)).length >= ENOUGH_NEIGHBORS;
}
