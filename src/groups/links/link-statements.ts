/**
 * The statements behind a link that any member can honour, as group protocol v2 encodes them. Each place of a link is
 * a key with a grant of its own. A key admits one device, and ends itself with a goodbye. Pure.
 */
import { concat } from '../../concat.ts';
import { ID_BYTES, isPeerId, readHex } from '../../ids.ts';
import type { PeerId } from '../../ids.ts';
import { isBytes } from '../../is-bytes.ts';
import type { Membership } from '../membership.ts';
import { authorOf, bodyOf, shortHash, signed } from '../seal.ts';

/** The fields that all grants of one link share. */
export interface Terms {
  /** The hash of the link's token, in 32 bytes. */
  readonly link: Uint8Array;
  readonly expiresMs: number;
}

/** The statement by which an inviter grants one key. */
export interface KeyGrant {
  readonly id: string;
  readonly inviter: PeerId;
  readonly key: PeerId;
  /** {@link Terms.link} in hex. */
  readonly link: string;
  readonly expiresMs: number;
  readonly count: number;
  readonly signed: Uint8Array;
}

/** An `add` needs a name. No member shows that of a key. */
const KEY_NAME = 'link';
/** Far more than a grant has, in bytes. Longer statements are not decoded. */
const MAX_GRANT_BYTES = 1_024;
/** Grants that one removal can end. */
const MAX_ENDS = 64;

/** Check the signature as well. @returns `undefined` for any other statement, and for garbage */
export function keyGrantIn(bytes: unknown): KeyGrant | undefined {
  if (!isBytes(bytes) || bytes.length > MAX_GRANT_BYTES) return undefined;
  const { type, isKey, isOwn, device, link, expiresMs, count } = (bodyOf(bytes) ?? {}) as Record<string, unknown>;
  const isGrant = type === 'add' && isKey === true && isOwn === false && isPeerId(device) && isCount(count);
  if (!isGrant || !isBytes(link) || link.length !== ID_BYTES || !isCount(expiresMs)) return undefined;
  const id = shortHash(bytes);
  return { id, inviter: authorOf(bytes), key: device, link: readHex(link, 0), expiresMs, count, signed: bytes };
}

/** The statement by which this device grants a key. */
export function* granting(members: Membership, key: PeerId, terms: Terms, nowMs: number): Iterable<object> {
  for (const add of members.letIn(key, false, KEY_NAME, nowMs)) yield { ...add, isKey: true, ...terms };
}

/**
 * The two statements by which a key admits a device: an `add`, and the key's goodbye. The same arguments give the same
 * bytes, so a second attempt is no second use, and a member can rebuild both from their signatures.
 * @param context stands before everything that is signed in the group
 * @param sign signs with the key
 */
export function redemption(
  context: Uint8Array,
  { id: place, key, count }: KeyGrant,
  newcomer: { readonly device: PeerId; readonly name: string },
  sign: (message: Uint8Array) => Uint8Array,
): readonly Uint8Array[] {
  const say = (body: object): Uint8Array => signed(key, (message) => sign(concat([context, message])), body);
  const add = say({ type: 'add', place, count: count + 1, device: newcomer.device, isOwn: false, name: newcomer.name });
  const keeps = [shortHash(add)];
  return [add, say({ type: 'remove', place, count: count + 2, device: key, ends: [place], keeps, upTo: 0 })];
}

/** The statements by which this device ends the grants of keys. Devices that a key has admitted stay. */
export function* withdrawal(members: Membership, keys: readonly KeyGrant[], nowMs: number): Iterable<object> {
  for (let from = 0; from < keys.length; from += MAX_ENDS) {
    const ends = keys.slice(from, from + MAX_ENDS).map(({ id }) => id);
    const keeps = members.grants.flatMap(({ id, under }) => (ends.includes(under?.id ?? '') ? id : []));
    const device = keys[from]!.key;
    // An `add` has the same origin as any other statement that this device would sign now.
    const [{ place, count }] = members.letIn(device, false, KEY_NAME, nowMs) as [{ place: string; count: number }];
    yield { type: 'remove', place, count, device, ends, keeps, upTo: 0 };
  }
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
