/**
 * Reads the state of any-member links from the membership log, and decides which link keys can still admit somebody
 * (docs/protocol/joining.md, "At any member"). Sans-I/O.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { arrivedAfter, type ArrivalOrder } from '../../membership/arrival-order.ts';
import type { Grant } from '../../membership/grants.ts';
import type { Expulsion, MembershipLog } from '../../membership/membership-log.ts';
import { keyGrantIn, type KeyGrant } from './link-statements.ts';

/** A link key, which stands for one use of a link. */
export interface LinkKey extends KeyGrant {
  /** The key's evaluated grant. `undefined` if it does not count: the inviter is out, or had no room. */
  readonly grant: Grant | undefined;
  /** The devices that the link key has admitted: at most one, unless somebody cheats. */
  readonly users: readonly PeerId[];
}

/** Why a member refuses to admit a newcomer by an any-member link. */
export type LinkRefusal =
  'unknown-link' | 'inviter-gone' | 'may-not-invite' | 'invite-used' | 'withdrawn' | 'invite-expired';

const DAY_MS: number = 24 * 60 * 60 * 1000;
/** How long after its expiry a link may still be honoured: the clocks of linked nodes differ by at most this much. */
const SKEW_MS: number = DAY_MS;
/**
 * How long after expiry an inviter ends a link's keys, in ms, unless it needs the room (our choice). Ending a key
 * undoes an admission that has not arrived.
 */
export const GRACE_MS: number = 14 * DAY_MS;

/** Caches {@link keysIn} by the list of grants, which is a new object after each change of the log. */
const cache = new WeakMap<readonly Grant[], readonly LinkKey[]>();

/** The link keys of all any-member links in the membership log, also keys whose grants have ended. */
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

/** The keys of one link that can admit somebody, regardless of their expiry. */
export function freeKeys(members: MembershipLog, link: string): readonly LinkKey[] {
  if (hasRemovedUser(members, link)) return [];
  const isBacked = ({ inviter }: LinkKey): boolean => members.mayRead(inviter) && mayInvite(members, inviter);
  return keysOf(members, link).filter((key) => isOpen(key) && key.users.length === 0 && isBacked(key));
}

/** Whether the inviter's current role allows inviting. A link key has no more rights than its inviter. */
function mayInvite({ roles }: MembershipLog, inviter: PeerId): boolean {
  const role = roles?.roleOf(inviter);
  return role === 'member' ? roles!.inviters === 'members' : role !== 'reader';
}

export function keysOf(members: MembershipLog, link: string): readonly LinkKey[] {
  return keysIn(members).filter((key) => key.link === link);
}

/** Whether a user of the link was removed. That person still holds the link, so it admits nobody else. */
function hasRemovedUser(members: MembershipLog, link: string): boolean {
  return keysOf(members, link).some(({ users }) => users.some((device) => members.isRemoved(device)));
}

/**
 * Whether the device was removed after the link was made. Lamport timestamps order the inviter's own removals against
 * the link. For those of other people, it counts which of the two this member heard of first.
 */
function isRemovedSince(members: MembershipLog, arrivals: ArrivalOrder, key: LinkKey, device: PeerId): boolean {
  const personOf = (one: PeerId): PeerId | undefined => members.members.get(one)?.person;
  const isLater = (one: Expulsion): boolean =>
    personOf(one.by) === personOf(key.inviter) ? one.count > key.count : arrivedAfter(arrivals, one, key.id);
  return members.isRemoved(device) && members.expulsions.some((one) => one.device === device && isLater(one));
}

/**
 * The link keys by which this member can admit the newcomer now, or the reason to refuse.
 * @param devices the newcomer and its siblings
 * @param maxUses how many keys the link was made with. This member may know fewer
 */
export function offerOf(
  members: MembershipLog,
  arrivals: ArrivalOrder,
  link: string,
  devices: readonly PeerId[],
  maxUses: number,
  nowMs: number,
): readonly LinkKey[] | LinkRefusal {
  const [keys, free] = [keysOf(members, link), freeKeys(members, link)];
  const live = free.filter(({ expiresMs }) => expiresMs > nowMs);
  if (live.some((key) => devices.some((device) => isRemovedSince(members, arrivals, key, device))))
    return 'invite-used';
  if (live.length > 0) return live;
  if (free.length > 0) return 'invite-expired';
  if (hasRemovedUser(members, link)) return 'invite-used';
  const unused = keys.filter(({ users }) => users.length === 0);
  if (unused.length === 0 && keys.length >= Math.max(1, maxUses)) return 'invite-used';
  if (keys.some(({ inviter }) => members.members.has(inviter) && !members.isIn(inviter))) return 'inviter-gone';
  if (unused.some((key) => isOpen(key) && !mayInvite(members, key.inviter))) return 'may-not-invite';
  return unused.some(({ grant }) => grant?.isOpen === false) ? 'withdrawn' : 'unknown-link';
}

/** The open link keys that this device's person granted, or with `orBelow` all that it has the authority to end. */
export function keysUnder(members: MembershipLog, our: PeerId, orBelow: boolean): readonly LinkKey[] {
  const people = members.grants.flatMap(({ device, isOpen: isIn, person }) => (device === our && isIn ? person : []));
  const isAbove = (grant: Grant | undefined): boolean =>
    grant !== undefined && (people.includes(grant.person) || isAbove(grant.under));
  // In v2, `mayRemove` does not cover link keys, so the authority follows from who admitted whom.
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
 * The keys that no member honours any more, and that still count towards the limits. Ending a key also ends an
 * admission that the signer has not received, so a patient signer waits for {@link GRACE_MS}.
 */
export function expired(keys: readonly LinkKey[], nowMs: number, isPatient: boolean): readonly LinkKey[] {
  return keys.filter(({ expiresMs }) => expiresMs + (isPatient ? GRACE_MS : SKEW_MS) <= nowMs);
}
