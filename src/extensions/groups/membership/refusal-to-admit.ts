/**
 * Decides whether an ordinary invite admits a device. The slot, the grant and `placesLeft` all follow
 * from the answer. `any-member/link-keys.ts` decides for any-member links. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { SavedInvite } from '../../../pals/invite-table.ts';
import type { MembershipLog } from './membership-log.ts';
import { hasReaderSibling, siblingsIn } from './sibling-devices.ts';

/** A saved invite names a grant by this many hex digits, enough for the few thousand of a group (our choice). */
const ID_DIGITS = 8;

export interface Applicant {
  readonly device: PeerId;
  /** The shortened ids of its user's other devices, as the device sent them. */
  readonly siblings?: string | undefined;
}

/** The fields by which a new invite can later tell, without a clock, which removals came after it. */
export function snapshotForInvite(our: PeerId, members: MembershipLog): Pick<SavedInvite, 'expelled' | 'grants'> {
  return {
    expelled: members.expulsions.map(({ grant }) => grant.slice(0, ID_DIGITS)),
    grants: members.grants.flatMap(({ id, device, isOpen }) =>
      isOpen && device === our ? id.slice(0, ID_DIGITS) : [],
    ),
  };
}

export function isActive(members: MembershipLog, device: PeerId): boolean {
  return members.isIn(device) && !members.suspended.includes(device);
}

/**
 * The reason why this device may not admit the applicant by its invite, or anybody if there is none. A member is never
 * refused.
 */
export function refusalToAdmit(
  our: PeerId,
  members: MembershipLog,
  invite: SavedInvite,
  applicant?: Applicant,
): string | undefined {
  const { isOwn = false, by, again = [] } = invite;
  if (applicant !== undefined && isActive(members, applicant.device)) return undefined;
  if (!isActive(members, our)) return 'not-a-member';
  if (hasEndedWithMaker(invite, members)) return 'bad-invite';
  // A new invite readmits a removed device, which is among its users from its first redemption on.
  const users = by.filter((one) => one !== applicant?.device || again.includes(one));
  if (users.some((one) => members.isRemoved(one) || isExpelledSince(invite, members, one))) return 'invite-used';
  const personal = applicant && refusalOfPerson(members, invite, applicant);
  if (personal !== undefined) return personal;
  if (!isOwn && members.roles?.mayInvite === false) return 'may-not-invite';
  // The slots of an any-member link have their grants already.
  return invite.link !== undefined || members.mayAdd(isOwn) ? undefined : 'full';
}

/** Siblings count too, since the newcomer would admit them, or lift their role. */
function refusalOfPerson(members: MembershipLog, invite: SavedInvite, applicant: Applicant): string | undefined {
  const [{ device }, siblings] = [applicant, siblingsIn(members, applicant.siblings)];
  // A link for the inviter's own devices gives the inviter's role, so a reader's device can return by one.
  if (invite.isOwn !== true && hasReaderSibling(members, device, siblings)) return 'reader';
  const isBarred = (one: PeerId): boolean => members.isRemoved(one) && isExpelledSince(invite, members, one);
  return [device, ...siblings].some(isBarred) ? 'invite-used' : undefined;
}

/** A readmitted maker has a new grant, so its earlier invites stay invalid even if it never saw itself outside. */
function hasEndedWithMaker({ grants: held }: SavedInvite, members: MembershipLog): boolean {
  const isInForce = (prefix: string): boolean =>
    members.grants.some(({ id, isOpen }) => isOpen && id.startsWith(prefix) && !members.isUndone(id));
  return held?.some(isInForce) === false;
}

/** Whether another person has removed the device, in a removal that the maker of the invite did not know of. */
function isExpelledSince({ expelled }: SavedInvite, { expulsions = [] }: MembershipLog, device: PeerId): boolean {
  return expulsions.some((one) => one.device === device && expelled?.includes(one.grant.slice(0, ID_DIGITS)) === false);
}
