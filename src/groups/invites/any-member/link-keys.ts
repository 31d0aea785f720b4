/** Reads the state of links that any member can honour from the membership log, and decides about them. Pure. */
import type { PeerId } from '../../../base/ids.ts';
import type { Grant } from '../../membership/grants.ts';
import type { MembershipLog } from '../../membership/membership-log.ts';
import { keyGrantIn } from './link-statements.ts';
import type { KeyGrant } from './link-statements.ts';

/** One place of a link. */
export interface LinkKey extends KeyGrant {
  /** `undefined` if the grant does not count: the inviter is out, or had no room. */
  readonly grant: Grant | undefined;
  /** The devices that it has admitted: one, unless somebody cheats. */
  readonly users: readonly PeerId[];
}

/** Why a member does not honour a link. */
export type LinkRefusal =
  'unknown-link' | 'inviter-gone' | 'may-not-invite' | 'invite-used' | 'withdrawn' | 'invite-expired';

const DAY_MS: number = 24 * 60 * 60 * 1000;
/** How long after its expiry a link may still be honoured: the clocks of linked nodes differ by at most this much. */
const SKEW_MS: number = DAY_MS;
/** How long an inviter waits to hear of the uses of an expired link, unless it needs the room (our choice). */
export const GRACE_MS: number = 14 * DAY_MS;

/** By the list of grants, which is another object after each change of the log. */
const cache = new WeakMap<readonly Grant[], readonly LinkKey[]>();

/** The keys of all links, also those that have ended. */
export function keysIn(members: MembershipLog): readonly LinkKey[] {
  const { grants } = members;
  const keys =
    cache.get(grants) ??
    [...members.signed(false).values()]
      .flatMap((signed) => keyGrantIn(signed) ?? [])
      .map((key) => ({
        ...key,
        grant: grants.find(({ id }) => id === key.id),
        users: grants.flatMap(({ device, under }) => (under?.id === key.id ? device : [])),
      }));
  cache.set(grants, keys);
  return keys;
}

/** Whether the key could still sign something that counts. */
export function isOpen({ grant }: LinkKey): boolean {
  return grant?.isOpen === true;
}

/** The keys of one link that can admit somebody, whatever the time is. */
export function freeKeys(members: MembershipLog, link: string): readonly LinkKey[] {
  if (hasRemovedUser(members, link)) return [];
  const isBacked = ({ inviter }: LinkKey): boolean => members.mayRead(inviter) && mayInvite(members, inviter);
  return keysOf(members, link).filter((key) => isOpen(key) && key.users.length === 0 && isBacked(key));
}

/** A key has the rights that its inviter has now. */
function mayInvite({ roles }: MembershipLog, inviter: PeerId): boolean {
  const role = roles?.roleOf(inviter);
  return role === 'member' ? roles!.inviters === 'members' : role !== 'reader';
}

export function keysOf(members: MembershipLog, link: string): readonly LinkKey[] {
  return keysIn(members).filter((key) => key.link === link);
}

/** A person who came by a link and was removed still has it, so it admits nobody else. */
function hasRemovedUser(members: MembershipLog, link: string): boolean {
  return keysOf(members, link).some(({ users }) => users.some((device) => members.isRemoved(device)));
}

/**
 * @param places how many keys the link has. This member may not have heard of all
 * @returns the keys that this member honours now, or why there are none
 */
export function offerOf(
  members: MembershipLog,
  link: string,
  places: number,
  nowMs: number,
): readonly LinkKey[] | LinkRefusal {
  const [keys, free] = [keysOf(members, link), freeKeys(members, link)];
  const live = free.filter(({ expiresMs }) => expiresMs > nowMs);
  if (live.length > 0) return live;
  if (free.length > 0) return 'invite-expired';
  if (hasRemovedUser(members, link)) return 'invite-used';
  const unused = keys.filter(({ users }) => users.length === 0);
  if (unused.length === 0 && keys.length >= Math.max(1, places)) return 'invite-used';
  if (keys.some(({ inviter }) => members.members.has(inviter) && !members.isIn(inviter))) return 'inviter-gone';
  if (unused.some((key) => isOpen(key) && !mayInvite(members, key.inviter))) return 'may-not-invite';
  return unused.some(({ grant }) => grant?.isOpen === false) ? 'withdrawn' : 'unknown-link';
}

/** The open keys that were signed by this device's person, or with `orBelow` all that it may end. */
export function keysUnder(members: MembershipLog, our: PeerId, orBelow: boolean): readonly LinkKey[] {
  const people = members.grants.flatMap(({ device, isOpen: isIn, person }) => (device === our && isIn ? person : []));
  const isAbove = (grant: Grant | undefined): boolean =>
    grant !== undefined && (people.includes(grant.person) || isAbove(grant.under));
  // Without roles, the right follows from who admitted whom, and `mayRemove` knows only members.
  const mayEnd = ({ key, grant }: LinkKey): boolean =>
    members.roles === undefined ? isAbove(grant) : members.mayRemove(key);
  return keysIn(members).filter(
    (key) => isOpen(key) && (orBelow ? mayEnd(key) : people.includes(key.grant!.under!.person)),
  );
}

export function withRemovedUser(members: MembershipLog, keys: readonly LinkKey[]): readonly LinkKey[] {
  return keys.filter(({ link }) => hasRemovedUser(members, link));
}

/**
 * The keys that no member honours any more, and that still take a place. Ending a key also ends an admission that the
 * signer has not heard of, so a patient signer waits for {@link GRACE_MS}.
 */
export function expired(keys: readonly LinkKey[], nowMs: number, isPatient: boolean): readonly LinkKey[] {
  return keys.filter(({ expiresMs }) => expiresMs + (isPatient ? GRACE_MS : SKEW_MS) <= nowMs);
}
