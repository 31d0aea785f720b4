/**
 * The membership statements behind an any-member link, in the encodings of group protocol v2 and v3
 * (docs/protocol/joining.md, "Statements"). The invite link has one link key for each time that it may be used, and
 * each key has its own grant. To admit a device, a link key signs an `add` for that device, and then a removal of its
 * own grant, so that the key cannot be used again. Sans-I/O.
 */
import { concat } from '../../../../base/util/concat.ts';
import { primitives } from '../../../../base/crypto/index.ts';
import { ID_BYTES, isPeerId, readHex, writeHex, type PeerId } from '../../../../base/ids.ts';
import { isBytes } from '../../../../base/util/is-bytes.ts';
import type { MembershipLog } from '../../membership/membership-log.ts';
import { authorOf, bodyOf, shortHash, signed } from '../../keys/keyring.ts';

/** The fields that all grants of one link share. */
export interface LinkTerms {
  /** Identifies the invite link: the hash of its secret token, in 32 bytes. */
  readonly link: Uint8Array;
  readonly expiresMs: number;
}

/** The statement by which an inviter grants one link key. */
export interface KeyGrant {
  readonly id: string;
  readonly inviter: PeerId;
  readonly key: PeerId;
  /** Identifies the invite link: the hash of its secret token, in hex. */
  readonly link: string;
  readonly expiresMs: number;
  readonly count: number;
  /** Set in v3, where every `add` names a reign, and ids are 32 bytes in place of hex text. */
  readonly reign: Uint8Array | undefined;
  readonly signed: Uint8Array;
}

/** An `add` needs a name. No member shows that of a link key. */
const KEY_NAME = 'link';
/** The size limit of a link key's grant, in bytes: far more than one needs. Longer statements are not decoded. */
const MAX_GRANT_BYTES = 1_024;
/** The most grants that one removal can end in group protocol v2. In v3, a removal ends only one. */
const MAX_ENDS = 64;

/**
 * Decodes the grant of a link key, without verifying its signature.
 * @returns `undefined` for any other statement, and for malformed bytes
 */
export function keyGrantIn(bytes: unknown): KeyGrant | undefined {
  if (!isBytes(bytes) || bytes.length > MAX_GRANT_BYTES) return undefined;
  const body = (bodyOf(bytes) ?? {}) as Readonly<Record<string, unknown>>;
  const { type, isKey, isOwn, device, link, expiresMs, count } = body;
  const reign = isId(device) && isBytes(body['reign']) ? body['reign'] : undefined;
  const key = reign === undefined ? device : readHex(device as Uint8Array, 0);
  const isGrant = type === 'add' && isKey === true && isOwn === false && isPeerId(key) && isCount(count);
  if (!isGrant || !isId(link) || !isCount(expiresMs)) return undefined;
  const id = idOf(bytes, reign);
  return { id, inviter: authorOf(bytes), key, link: readHex(link, 0), expiresMs, count, reign, signed: bytes };
}

/** The statement by which this device grants a key. */
export function* granting(members: MembershipLog, key: PeerId, terms: LinkTerms): Iterable<object> {
  for (const add of members.admit(key, false, KEY_NAME)) yield { ...add, isKey: true, ...terms };
}

/**
 * The two statements by which a key admits a device: an `add`, and the key's goodbye. The same arguments give the same
 * bytes, so a second attempt is no second use, and a member can rebuild both from their signatures.
 * @param context the group's signing context
 * @param sign signs with the key
 */
export function redemption(
  context: Uint8Array,
  grant: KeyGrant,
  { device, name, after }: { readonly device: PeerId; readonly name: string; readonly after?: unknown },
  sign: (message: Uint8Array) => Uint8Array,
): readonly Uint8Array[] {
  const { key, count, reign } = grant;
  const signBody = (body: object): Uint8Array => signed(key, (message) => sign(concat([context, message])), body);
  const encoded = (hex: string): string | Uint8Array => (reign === undefined ? hex : bytesOf(hex));
  const grantId = encoded(grant.id);
  const add = signBody({
    type: 'add',
    place: grantId,
    count: count + 1,
    device: encoded(device),
    isOwn: false,
    name,
    reign,
    ...(isCount(after) && { after }),
  });
  return [
    add,
    signBody({ ...ending([grant], [idOf(add, reign)], reign !== undefined), place: grantId, count: count + 2 }),
  ];
}

/** The statements by which this device ends the grants of keys. Devices that a key has admitted stay. */
export function* withdrawal(members: MembershipLog, keys: readonly KeyGrant[]): Iterable<object> {
  // After an upgrade, keys that were granted under v2 end by statements of v3.
  const isV3 = members.roles !== undefined;
  const step = isV3 ? 1 : MAX_ENDS;
  for (let from = 0; from < keys.length; from += step) {
    const some = keys.slice(from, from + step);
    const keeps = members.grants.flatMap(({ id, under }) => (some.some((key) => key.id === under?.id) ? id : []));
    // Take `place` and `count` from an `add` that is drafted but never signed: any statement would have the same.
    const [{ place: grantId, count }] = members.admit(some[0]!.key, false, KEY_NAME) as [Record<string, unknown>];
    yield { ...ending(some, keeps, isV3), place: grantId, count };
  }
}

/**
 * A removal of link keys, without `place` and `count`.
 * @param keeps the ids of their statements that still count
 */
function ending(keys: readonly KeyGrant[], keeps: readonly string[], isV3: boolean): object {
  const { id, key } = keys[0]!;
  const widened = (one: string): Uint8Array => bytesOf(one.padEnd(2 * ID_BYTES, '0'));
  return isV3
    ? { type: 'remove', grant: widened(id), keeps: keeps.map(widened), last: 0 }
    : { type: 'remove', device: key, ends: keys.map((one) => one.id), keeps, upTo: 0 };
}

function idOf(statement: Uint8Array, reign: KeyGrant['reign']): string {
  return reign === undefined ? shortHash(statement) : primitives().sha256Hex(statement);
}

export function bytesOf(hex: string): Uint8Array {
  const bytes = new Uint8Array(hex.length / 2);
  writeHex(hex, bytes, 0, bytes.length);
  return bytes;
}

function isId(value: unknown): value is Uint8Array {
  return isBytes(value) && value.length === ID_BYTES;
}

export function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
