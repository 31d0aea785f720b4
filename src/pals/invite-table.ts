/**
 * The table of this node's invites: for friends, for groups, and for the user's own devices. The pals agent saves them
 * under the hashes of their tokens, so a copy of the disk does not let anybody redeem one. Sans-I/O.
 */
import { forget, save } from '../base/agent.ts';
import type { Effect } from '../base/agent.ts';
import { primitives } from '../base/crypto/index.ts';
import { readHex } from '../base/ids.ts';
import type { PeerId } from '../base/ids.ts';

export type TokenRefusal = 'bad-invite' | 'invite-used' | 'invite-expired';

export interface SavedInvite {
  /** The local name of the group to which the invite admits. `null` if this node has since left that group. */
  readonly group?: string | null | undefined;
  /** True if the invite adds another of the user's own devices. */
  readonly isOwn?: boolean | undefined;
  /** True if the invite admits to a group without creating a friendship. */
  readonly isGuest?: boolean | undefined;
  /**
   * The token's hash, set if any member of the group can admit the redeemer. The group's replicated state then decides
   * whether the invite is valid, and this saved entry only mirrors that state.
   */
  readonly link?: string | undefined;
  readonly expiresMs: number;
  /** The number of people who may redeem the invite. */
  readonly people: number;
  /** The peers that have redeemed the invite. Each may redeem it again, in case the first attempt failed. */
  readonly by: readonly PeerId[];
  /**
   * The peers that have redeemed the invite more than once. A group uses this list to tell a newcomer from a device
   * that the invite may already have admitted, and that may have been removed since.
   */
  readonly again?: readonly PeerId[] | undefined;
  /**
   * For an invite to a group: the removals that had already happened when the invite was made, each as a prefix of the
   * id of the grant that it ended. A device whose removal is not listed was removed later, and the invite does not
   * readmit it. Absent in invites of earlier releases and of group protocol v1.
   */
  readonly expelled?: readonly string[] | undefined;
  /**
   * For an invite to a group: the grants by which this device was a member when it made the invite, each as a prefix of
   * its id. The invite ends with the last of them. Absent in invites of earlier releases and of group protocol v1.
   */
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
/**
 * The most invites that a node retains (our choice). Past it, an old invite is evicted and stops working. A program
 * that makes a new invite at each start can start a thousand times before that happens.
 */
const MAX_INVITES = 1_000;
const DOMAIN: Uint8Array = new TextEncoder().encode('hearsay/1 invite token');

export function tokenHash(token: Uint8Array): string {
  return primitives().sha256HexOf(DOMAIN, token);
}

/**
 * The hash of an invite's token that a newcomer to a group saves, to remember which invite admitted it. It differs from
 * {@link tokenHash}, under which the inviter saves invites. Early releases saved group invites under this hash, too.
 */
export function memberHash(token: Uint8Array): string {
  const text = `hearsay/1 group invite ${readHex(token, 0, token.length)}`;
  return primitives().sha256Hex(new TextEncoder().encode(text)).slice(0, 32);
}

/**
 * All invites among the pals agent's saved values, by the key that they are saved under, including used and expired
 * ones.
 */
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
 * Adds invites, keyed by token hash. Past {@link MAX_INVITES}, those that expire first are evicted. Used and expired
 * invites stay until they are evicted, so that a peer that comes too late learns why it is refused.
 */
export function addInvites(
  saved: ReadonlyMap<string, unknown>,
  added: Readonly<Record<string, SavedInvite>>,
): readonly Effect[] {
  const before = [...invitesIn(saved)].sort(([, a], [, b]) => b.expiresMs - a.expiresMs);
  const tooMany = before.slice(Math.max(0, MAX_INVITES - Object.keys(added).length));
  return [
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
 * Returns the effects that invalidate the saved invites that match the filter.
 * @param isLeft true if this node has left the group that the invites lead into. They then stay saved, so that a
 *   newcomer who uses one is told that the inviter has left. Their `group` is set to `null`, since another group may
 *   now take the same local name. If false, the invites are deleted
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
