/** Tells whether an ordinary invite has ended with the membership of the device that made it. Sans-I/O. */
import type { SavedInvite } from '../../pals/invite-table.ts';
import type { MembershipLog } from '../membership/membership-log.ts';

/**
 * Whether all grants that the invite's maker held when it made the invite have ended. A readmitted device has a new
 * grant, so its earlier invites stay invalid, even if it never saw itself outside the group. A grant whose removal is
 * waiting to be repeated counts as ended.
 */
export function isOfEndedMembership({ grants: held }: SavedInvite, members: MembershipLog): boolean {
  const isInForce = (prefix: string): boolean =>
    members.grants.some(({ id, isOpen }) => isOpen && id.startsWith(prefix) && members.isUndone?.(id) !== true);
  return held?.some(isInForce) === false;
}
