/**
 * Reads the state of any-member links from the membership log, and decides which link keys can still admit somebody
 * (docs/protocol/joining.md, "At any member"). Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { Grant } from '../../membership/grants.ts';
import type { Expulsion, MembershipLog } from '../../membership/membership-log.ts';
import { keyGrantIn } from './link-statements.ts';
import type { KeyGrant } from './link-statements.ts';

/** A link key, which stands for one use of a link. */
export interface LinkKey extends KeyGrant {
  /**
   * The link key's grant in the membership log. `undefined` if the grant does not count: the inviter was removed, or
   * exceeded a size limit.
   */
  readonly grant: Grant | undefined;
  /** The devices that the link key has admitted: at most one, unless somebody cheats. */
  readonly users: readonly PeerId[];
}

/** Why a member refuses to admit a newcomer by an any-member link. */
export type LinkRefusal =
  'unknown-link' | 'inviter-gone' | 'may-not-invite' | 'invite-used' | 'withdrawn' | 'invite-expired';

const DAY_MS: number = 24 * 60 * 60 * 1000;
/**
 * How long after its expiry an invite link may still be honoured, in ms: the clocks of two nodes that can connect
 * differ by at most this much.
 */
const SKEW_MS: number = DAY_MS;
/**
 * How long after an invite link has expired the inviter revokes the signing keys in that link, in ms (our choice).
 * Revoking a key also undoes any admission that was signed with it and has not reached the inviter yet, so the delay
 * lets such admissions arrive. The inviter revokes the keys sooner if the limit on its grants in the membership log
 * leaves no room for a new one.
 */
export const GRACE_MS: number = 14 * DAY_MS;

/**
 * Caches the link keys that {@link keysIn} finds in a group's membership log. The cache key is the log's array of
 * grants. Each change of the log creates a new array, so a stale result is never returned.
 */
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

/**
 * Whether a link key, the signing key in an invite link, still has authority in the group: the membership rules accept
 * the statement that authorised the key, and no removal has revoked the key.
 */
export function isOpen({ grant }: LinkKey): boolean {
  return grant?.isOpen === true;
}

/**
 * The link keys of one invite link that can still admit a device: those that are unused, whose grants have not ended,
 * and whose inviter may still invite. There are none if somebody who joined by this link was removed. The caller must
 * check whether the link has expired.
 */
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

/**
 * Whether somebody who joined by this invite link was removed. That person still holds the link, so it must admit
 * nobody else.
 */
function hasRemovedUser(members: MembershipLog, link: string): boolean {
  return keysOf(members, link).some(({ users }) => users.some((device) => members.isRemoved(device)));
}

/**
 * Whether the link's inviter, on any of their devices, removed this device after making the link. A removal by another
 * person cannot be ordered against the link, since each person's statements have Lamport timestamps of their own.
 */
function isRemovedByInviter(members: MembershipLog, { inviter, count }: LinkKey, device: PeerId): boolean {
  const personOf = (one: PeerId): PeerId | undefined => members.members.get(one)?.person;
  const isLater = (one: Expulsion): boolean => personOf(one.by) === personOf(inviter) && one.count > count;
  return members.isRemoved(device) && (members.expulsions ?? []).some((one) => one.device === device && isLater(one));
}

/**
 * Decides whether this member can admit the newcomer through an invite link now. The link contains single-use signing
 * keys, each of which admits one device. Returns those that are still usable, or the reason to refuse the newcomer.
 * @param devices the newcomer, and the other devices of its user
 * @param maxUses how many keys the link was made with. This member may know fewer, if the membership statements that
 *   authorise some of them have not arrived yet
 */
export function offerOf(
  members: MembershipLog,
  link: string,
  devices: readonly PeerId[],
  maxUses: number,
  nowMs: number,
): readonly LinkKey[] | LinkRefusal {
  const [keys, free] = [keysOf(members, link), freeKeys(members, link)];
  const live = free.filter(({ expiresMs }) => expiresMs > nowMs);
  if (live.some((key) => devices.some((device) => isRemovedByInviter(members, key, device)))) return 'invite-used';
  if (live.length > 0) return live;
  if (free.length > 0) return 'invite-expired';
  if (hasRemovedUser(members, link)) return 'invite-used';
  const unused = keys.filter(({ users }) => users.length === 0);
  if (unused.length === 0 && keys.length >= Math.max(1, maxUses)) return 'invite-used';
  if (keys.some(({ inviter }) => members.members.has(inviter) && !members.isIn(inviter))) return 'inviter-gone';
  if (unused.some((key) => isOpen(key) && !mayInvite(members, key.inviter))) return 'may-not-invite';
  return unused.some(({ grant }) => grant?.isOpen === false) ? 'withdrawn' : 'unknown-link';
}

/**
 * Lists the link keys of the invite links that the local user has issued, on any device, except keys whose grant a
 * removal has ended.
 * @param orBelow if true, lists the keys that this device has the authority to revoke, including those of other
 *   people's invite links
 */
export function keysUnder(members: MembershipLog, our: PeerId, orBelow: boolean): readonly LinkKey[] {
  const people = members.grants.flatMap(({ device, isOpen: isIn, person }) => (device === our && isIn ? person : []));
  const isAbove = (grant: Grant | undefined): boolean =>
    grant !== undefined && (people.includes(grant.person) || isAbove(grant.under));
  // Whether this device may revoke a link key, so that the key can no longer admit a device. In group protocol v3, the
  // membership log's `mayRemove` decides that. In v1 and v2, `mayRemove` does not cover link keys, so the rule is
  // applied here: this device's user must have admitted the member who made the invite link, directly or through a
  // chain of invites.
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
 * Returns the link keys among `keys` whose invite links have expired. Their grants take up room in the membership log
 * until this device removes them.
 * @param isPatient if true, a key is returned only once it has been expired for a grace period ({@link GRACE_MS}).
 *   Removing a key also invalidates any use of it that this device has not heard of yet, so a device that the key
 *   admitted would lose its membership
 */
export function expired(keys: readonly LinkKey[], nowMs: number, isPatient: boolean): readonly LinkKey[] {
  return keys.filter(({ expiresMs }) => expiresMs + (isPatient ? GRACE_MS : SKEW_MS) <= nowMs);
}
