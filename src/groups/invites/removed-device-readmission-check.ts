/**
 * Tells whether a device was removed before or after an ordinary invite was made, without a clock: the saved invite
 * lists the removals that its maker knew of. Only a later invite may readmit the device. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import type { SavedInvite } from '../../pals/invite-table.ts';
import type { Expulsion, MembershipLog } from '../membership/membership-log.ts';

/**
 * The number of hex digits to which grant ids are shortened in a saved invite (our choice). An invite lists the grants
 * that removals had already ended when it was made, so that it does not readmit a device that was removed later. Eight
 * digits are 32 bits, enough to tell apart the few thousand grants that a group can have.
 */
const ID_DIGITS = 8;

/**
 * Lists the grants of all devices that were removed from the group by someone other than their own user. Each is given
 * as a prefix of the grant's id. A new invite saves this list in {@link SavedInvite.expelled}, so that the inviter can
 * later tell whether it already knew of a removal when it created the invite.
 */
export function expelledIn({ expulsions }: MembershipLog): readonly string[] | undefined {
  return expulsions?.map(shortIdOf);
}

/**
 * Whether `device` was removed from the group by someone other than its own user, in a removal that the inviter did not
 * yet know of when it created this invite.
 */
export function isExpelledSince({ expelled }: SavedInvite, { expulsions }: MembershipLog, device: PeerId): boolean {
  return expulsions?.some((one) => one.device === device && expelled?.includes(shortIdOf(one)) === false) === true;
}

/** The shortened ids of a device's open grants. A new invite saves those of its maker in {@link SavedInvite.grants}. */
export function openGrantsOf(maker: PeerId, { grants }: MembershipLog): readonly string[] {
  return grants.filter(({ device, isOpen }) => isOpen && device === maker).map(({ id }) => id.slice(0, ID_DIGITS));
}

function shortIdOf({ grant }: Expulsion): string {
  return grant.slice(0, ID_DIGITS);
}
