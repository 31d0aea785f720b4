/**
 * All our invites: for friends, for groups, and for devices of our own. The pals agent saves them by the hashes of
 * their tokens, so nobody can use one with a copy of the disk. Pure.
 */
import { forget, save } from '../base/agent.ts';
import type { Effect } from '../base/agent.ts';
import { primitives } from '../base/crypto/index.ts';
import { readHex } from '../base/ids.ts';
import type { PeerId } from '../base/ids.ts';

export type TokenRefusal = 'bad-invite' | 'invite-used' | 'invite-expired';

export interface SavedInvite {
  /** Our name for the group that it also leads to. `null`: we have left it since. */
  readonly group?: string | null | undefined;
  /** It lets in a device of our own. */
  readonly isOwn?: boolean | undefined;
  /** It makes no friends. */
  readonly isGuest?: boolean | undefined;
  /** The hash of its token, if any member can honour it. Then the group decides, and this entry only mirrors that. */
  readonly link?: string | undefined;
  readonly expiresMs: number;
  /** How many may use it. */
  readonly people: number;
  /** Those who did. Each may come again, if something went wrong. */
  readonly by: readonly PeerId[];
  /** Those who came again. */
  readonly again?: readonly PeerId[] | undefined;
}

/** Invites that have all of this. */
export interface InviteFilter {
  readonly token?: Uint8Array | undefined;
  readonly group?: string | undefined;
  /** One of these peers has used it. */
  readonly by?: readonly PeerId[] | undefined;
}

/** The form of the first versions, for friends alone. */
interface LegacyInvite {
  readonly expiresMs: number;
  readonly used: boolean;
}

/** People for one invite. As many as one person may let into a group. */
export const MAX_PEOPLE = 32;
const PREFIX = '/invite/';
/**
 * Our choice: a program that prints an invite at each start can start a thousand times before the first one stops
 * working.
 */
const MAX_INVITES = 1_000;
const DOMAIN: Uint8Array = new TextEncoder().encode('hearsay/1 invite token');

export function tokenHash(token: Uint8Array): string {
  return primitives().sha256HexOf(DOMAIN, token);
}

/** Another hash, by which members remember the link that let them in. Earlier versions of an inviter had it, too. */
export function memberHash(token: Uint8Array): string {
  const text = `hearsay/1 group invite ${readHex(token, 0, token.length)}`;
  return primitives().sha256Hex(new TextEncoder().encode(text)).slice(0, 32);
}

/** All invites by their keys, also used and expired ones. */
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
 * Adds invites, by their hashes. Past {@link MAX_INVITES}, those that expire first go. Used and expired ones stay until
 * then, so that a peer that comes too late learns why it fails.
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

/** Why the peer cannot use it. */
export function refusalOf(invite: SavedInvite | undefined, peer: PeerId, nowMs: number): TokenRefusal | undefined {
  if (invite === undefined || invite.link !== undefined) return 'bad-invite';
  if (invite.by.includes(peer)) return undefined;
  if (invite.by.length >= invite.people) return 'invite-used';
  return invite.expiresMs <= nowMs ? 'invite-expired' : undefined;
}

/** Notes that the peer uses it. Doing it again takes no other place. */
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
 * Ends some invites.
 * @param isLeft We have left their group, and another one may have its name now. Whoever comes learns that. Otherwise
 *   we take them back, and know them no more.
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
