/**
 * The table of this node's invites: for friends, for groups, and for the user's own devices. The pals agent saves them
 * under the hashes of their tokens, so a copy of the disk does not let anybody redeem one. Sans-I/O.
 */
import { forget, save, type Effect } from '../base/agent.ts';
import { primitives } from '../base/crypto/index.ts';
import { readHex, type PeerId } from '../base/ids.ts';
import { evictedEvent } from '../base/loss-events.ts';

export type TokenRefusal = 'bad-invite' | 'invite-used' | 'invite-expired';

export interface SavedInvite {
  /** The local name of the group to which the invite admits. `null` if this node has since left that group. */
  readonly group?: string | null | undefined;
  /** True if the invite adds another of the user's own devices. */
  readonly isOwn?: boolean | undefined;
  /** True if the link tells its user that it offers no friendship. Those of 0.12 lack it by default. */
  readonly isGuest?: boolean | undefined;
  /** True if a group's invite also adds its users as pals, which only the user of the command can ask for. */
  readonly makesFriends?: boolean | undefined;
  /** The token's hash, if any member can admit the redeemer. This entry then only mirrors the group's state. */
  readonly link?: string | undefined;
  readonly expiresMs: number;
  /** The number of people who may redeem the invite. */
  readonly people: number;
  /** The peers that have redeemed the invite. Each may redeem it again, in case the first attempt failed. */
  readonly by: readonly PeerId[];
  /** The peers that redeemed it more than once. They may have been admitted, and removed since. */
  readonly again?: readonly PeerId[] | undefined;
  /**
   * The grants that were removed when the invite was made, as id prefixes. It readmits no device that was removed
   * later. Absent in invites that early releases saved, and in those of group protocol v1.
   */
  readonly expelled?: readonly string[] | undefined;
  /** The inviter's grants at the time, as id prefixes. The invite ends with the last. Absent as `expelled` is. */
  readonly grants?: readonly string[] | undefined;
}

/** A group's decision on a device that presents an invite. */
export interface Verdict {
  readonly refused: string | undefined;
  readonly isMember: boolean;
}

/** Selects the invites that match all given fields. */
export interface InviteFilter {
  readonly token?: Uint8Array | undefined;
  readonly group?: string | undefined;
  /** Matches invites that one of these peers has redeemed. */
  readonly by?: readonly PeerId[] | undefined;
}

/** The saved form that early releases wrote, for single-use invites of friends. */
interface LegacyInvite {
  readonly expiresMs: number;
  readonly used: boolean;
}

/** The most people who can redeem one invite: as many as one person may admit to a group. */
export const MAX_PEOPLE = 32;
const PREFIX = '/invite/';
/** The most invites; an old one then stops working (our choice: a new invite at each of a thousand starts). */
export const MAX_INVITES = 1_000;
const DOMAIN: Uint8Array = new TextEncoder().encode('hearsay/1 invite token');

export function tokenHash(token: Uint8Array): string {
  return primitives().sha256HexOf(DOMAIN, token);
}

/**
 * The hash by which a newcomer remembers its invite. The inviter uses {@link tokenHash}; early releases used this one.
 */
export function memberHash(token: Uint8Array): string {
  const text = `hearsay/1 group invite ${readHex(token, 0, token.length)}`;
  return primitives().sha256Hex(new TextEncoder().encode(text)).slice(0, 32);
}

/** All invites by key, including used and expired ones. */
export function invitesIn(saved: ReadonlyMap<string, unknown>): ReadonlyMap<string, SavedInvite> {
  return new Map(
    [...saved.keys()].filter((key) => key.startsWith(PREFIX)).map((key) => [key, readInvite(saved.get(key))]),
  );
}

export function inviteOf(saved: ReadonlyMap<string, unknown>, token: Uint8Array): SavedInvite | undefined {
  const key = keyOf(saved, token);
  return saved.has(key) ? readInvite(saved.get(key)) : undefined;
}

function keyOf(saved: ReadonlyMap<string, unknown>, token: Uint8Array): string {
  const earlier = PREFIX + memberHash(token);
  return saved.has(earlier) ? earlier : PREFIX + tokenHash(token);
}

function readInvite(saved: unknown): SavedInvite {
  const invite = saved as SavedInvite | LegacyInvite;
  return 'used' in invite ? { expiresMs: invite.expiresMs, people: invite.used ? 0 : 1, by: [] } : invite;
}

/**
 * Adds invites by token hash. Past {@link MAX_INVITES}, those that expire first go. Used and expired ones stay until
 * then, so that a late peer learns why it is refused.
 */
export function addInvites(
  saved: ReadonlyMap<string, unknown>,
  added: Readonly<Record<string, SavedInvite>>,
  nowMs: number,
): readonly Effect[] {
  const before = [...invitesIn(saved)].sort(([, a], [, b]) => b.expiresMs - a.expiresMs);
  const tooMany = before.slice(Math.max(0, MAX_INVITES - Object.keys(added).length));
  const isOpen = tooMany.some(([, { expiresMs, by, people }]) => expiresMs > nowMs && by.length < people);
  const event = evictedEvent('invites');
  return [
    ...(isOpen ? [{ type: 'report', report: { type: 'event', event } } as const] : []),
    ...tooMany.map(([key]) => forget(key)),
    ...Object.entries(added).map(([hash, invite]) => save(PREFIX + hash, invite)),
  ];
}

/** Why the peer cannot redeem the invite, or `undefined` if it can. */
export function refusalOf(invite: SavedInvite | undefined, peer: PeerId, nowMs: number): TokenRefusal | undefined {
  if (invite === undefined || invite.link !== undefined) return 'bad-invite';
  if (invite.by.includes(peer)) return undefined;
  if (invite.by.length >= invite.people) return 'invite-used';
  return invite.expiresMs <= nowMs ? 'invite-expired' : undefined;
}

/** Records a redemption. A repeated redemption by the same peer does not consume another use. */
export function useInvite(
  saved: ReadonlyMap<string, unknown>,
  token: Uint8Array,
  peer: PeerId,
  nowMs: number,
): readonly Effect[] | TokenRefusal {
  const invite = inviteOf(saved, token);
  const refusal = refusalOf(invite, peer, nowMs);
  if (refusal !== undefined || invite === undefined) return refusal ?? 'bad-invite';
  const { by, again = [] } = invite;
  if (again.includes(peer)) return [];
  const change = by.includes(peer) ? { again: [...again, peer] } : { by: [...by, peer] };
  return [save(keyOf(saved, token), { ...invite, ...change })];
}

/**
 * Ends the invites that match the filter.
 * @param isLeft this node has left their group, whose name may now be reused. The invites stay, so that redeemers learn
 *   this. Otherwise they are revoked and deleted
 */
export function endInvites(
  saved: ReadonlyMap<string, unknown>,
  { token, group, by }: InviteFilter,
  isLeft: boolean,
): readonly Effect[] {
  const only = token && keyOf(saved, token);
  return [...invitesIn(saved)]
    .filter(
      ([key, invite]) =>
        (only === undefined || key === only) &&
        (group === undefined || invite.group === group) &&
        (by === undefined || invite.by.some((peer) => by.includes(peer))),
    )
    .map(([key, invite]) => (isLeft ? save(key, { ...invite, group: null }) : forget(key)));
}
