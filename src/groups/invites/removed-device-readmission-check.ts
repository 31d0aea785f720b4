/**
 * Tells whether a device was removed before or after an ordinary invite was made, without a clock: the saved invite
 * lists the removals that its maker knew of. Only a later invite may readmit the device. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import type { SavedInvite } from '../../pals/invite-table.ts';
import type { Expulsion, MembershipLog } from '../membership/membership-log.ts';

/**
 * A saved invite lists the removals that its maker knew of, by the first hex digits of each removed grant's id. This is
 * the number of digits (our choice). Their 32 bits are enough to tell apart the few thousand grants that a group can
 * have.
 */
const ID_DIGITS = 8;

/**
 * The shortened ids of all grants that another person's removal has ended so far. A new invite saves this list as
 * {@link SavedInvite.expelled}, so that later removals can be told from those that its maker knew of.
 */
export function expelledIn({ expulsions }: MembershipLog): readonly string[] | undefined {
  return expulsions?.map(shortIdOf);
}

/** Whether another person has removed the device, and the invite's maker did not know that when making the invite. */
export function isExpelledSince({ expelled }: SavedInvite, { expulsions }: MembershipLog, device: PeerId): boolean {
  return expulsions?.some((one) => one.device === device && expelled?.includes(shortIdOf(one)) === false) === true;
}

function shortIdOf({ grant }: Expulsion): string {
  return grant.slice(0, ID_DIGITS);
}
