/**
 * Signed address records: where a peer says it can be dialled (docs/protocol/links.md#address-records). Other peers
 * forward them, so each is self-certifying.
 *
 *     id 32 · signature 64 · [seq, expiresMs, dialable, addresses, public form?] as a payload
 *
 * The signature is Ed25519 over a domain tag and that payload. Future versions may add items, and other forms of
 * addresses. A reader ignores those, and forwards the record unchanged.
 *
 * A record with private addresses carries the signature of its public form: the record that has none of them, and the
 * sequence number before. So each peer that holds the record can derive the one that strangers may get.
 */
import * as z from 'zod/mini';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { concat } from '../../../base/util/concat.ts';
import { HearsayError } from '../../../base/errors.ts';
import { ID_BYTES, type PeerId } from '../../../base/ids.ts';
import { decodePayload, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { isAddress, parseAddress } from '../../../transport/address/address.ts';
import { peerIdOf, verify, type Identity } from '../../../transport/identity.ts';
import { tupleOf } from '../../../base/util/zod-tuple.ts';

/** Largest encoded record (our choice: eight addresses of about 40 characters fit). */
export const MAX_RECORD_BYTES = 512;
/** The most addresses in one record (our choice). */
export const MAX_RECORD_ADDRESSES = 8;
/** The furthest in the future that a record may expire (our choice). */
export const MAX_RECORD_LIFE_MS: number = 72 * 60 * 60 * 1000;
/** The lifetime of own records (our choice: a day below the 72 hours that peers accept, for clocks that are behind). */
export const RECORD_LIFE_MS: number = 48 * 60 * 60 * 1000;

const DOMAIN: Uint8Array = new TextEncoder().encode('hearsay/1 address record');
const STATED_AT: number = ID_BYTES + 64;

export interface AddressRecord {
  readonly id: PeerId;
  /** The sequence number, which rises with each record of this peer; the highest wins. Never read it as a time. */
  readonly seq: number;
  /** When the record expires, in ms since 1970. */
  readonly expiresMs: number;
  /** The peer's addresses, best first: at most 8, without peer ids. */
  readonly addresses: readonly string[];
  /** Whether strangers may dial the addresses. False if the peer has only relay addresses, or none. */
  readonly dialable: boolean;
}

/** The differences of a record's public form. */
export interface PublicForm {
  /** Some of the record's addresses. */
  readonly addresses: readonly string[];
  readonly dialable: boolean;
}

/** Why a record was refused. The strings are stable, for counters. */
export type RecordReason = 'too-large' | 'malformed' | 'bad-signature' | 'expired' | 'too-far-ahead';

export type ReadRecord =
  { readonly ok: true; readonly record: AddressRecord } | { readonly ok: false; readonly reason: RecordReason };

const form = tupleOf(
  z.int().check(z.minimum(0)),
  z.int().check(z.minimum(0)),
  z.boolean(),
  z.array(z.string()).check(z.maxLength(MAX_RECORD_ADDRESSES)),
);
/** The payload items that this release reads. Future versions may append more. */
const KNOWN_ITEMS = 4;
/** The fifth item: a bit for each address that the public form has, its `dialable`, and its signature. */
const publicForm = tupleOf(z.int().check(z.minimum(0)), z.boolean(), z.custom<Uint8Array>(isBytes));

/**
 * Makes and signs a record.
 * @param given.expiresMs should be `now + RECORD_LIFE_MS`
 * @param shown the public form, which takes the sequence number before `given.seq`. Without it, anybody gets the record
 * @throws HearsayError `HEARSAY_BAD_ADDRESS`, or `HEARSAY_TOO_LARGE` for more than 8 addresses or 512 bytes in all
 */
export function makeAddressRecord(
  identity: Identity,
  given: Omit<AddressRecord, 'id'>,
  shown?: PublicForm,
): Uint8Array {
  const { addresses, dialable, expiresMs, seq } = given;
  if (addresses.length > MAX_RECORD_ADDRESSES) {
    throw new HearsayError('HEARSAY_TOO_LARGE', {
      field: 'addresses',
      rule: `to be at most ${MAX_RECORD_ADDRESSES}`,
      value: addresses.length,
    });
  }
  const items: unknown[] = [seq, expiresMs, dialable, addresses.map((address) => parseAddress(address).url)];
  if (shown !== undefined) {
    const kept = addresses.filter((address) => shown.addresses.includes(address));
    const mask = addresses.reduce((bits, address, at) => (kept.includes(address) ? bits | (1 << at) : bits), 0);
    const other = makeAddressRecord(identity, { seq: seq - 1, expiresMs, dialable: shown.dialable, addresses: kept });
    items.push([mask, shown.dialable, other.subarray(ID_BYTES, STATED_AT)]);
  }
  const stated = encodePayload(items);
  const bytes = concat([identity.publicKey, identity.sign(concat([DOMAIN, stated])), stated]);
  if (bytes.length <= MAX_RECORD_BYTES) return bytes;
  throw new HearsayError('HEARSAY_TOO_LARGE', {
    field: 'addresses',
    rule: `to fit a record of ${MAX_RECORD_BYTES} bytes`,
    value: `${bytes.length} bytes`,
  });
}

/** Parses an address record, and checks its size, its signature and, given a time, its expiry. Never throws. */
export function readAddressRecord(bytes: Uint8Array, nowMs: number | undefined): ReadRecord {
  if (bytes.length > MAX_RECORD_BYTES) return no('too-large');
  const stated = bytes.subarray(STATED_AT);
  const decoded = decodePayload(stated);
  const read = form.safeParse(
    decoded.ok && Array.isArray(decoded.value) ? decoded.value.slice(0, KNOWN_ITEMS) : undefined,
  );
  if (!read.success) return no('malformed');
  const [seq, expiresMs, dialable, addresses] = read.data;
  // The cheap checks come first: the signature costs a hundred times as much as all of them.
  const untimely = nowMs === undefined ? undefined : untimelyReason({ expiresMs }, nowMs);
  if (untimely !== undefined) return no(untimely);
  const id = peerIdOf(bytes.subarray(0, ID_BYTES));
  if (!verify(id, concat([DOMAIN, stated]), bytes.subarray(ID_BYTES, STATED_AT))) return no('bad-signature');
  return { ok: true, record: { id, seq, expiresMs, dialable, addresses: addresses.filter(isAddress) } };
}

/**
 * The record that strangers may get in place of this one, which is the same object if it has no public form. Verifies
 * nothing. @returns `undefined` if it is malformed
 */
export function publicFormOf(bytes: Uint8Array): Uint8Array | undefined {
  const decoded = decodePayload(bytes.subarray(STATED_AT));
  if (!decoded.ok || !Array.isArray(decoded.value)) return undefined;
  if (decoded.value.length <= KNOWN_ITEMS) return bytes;
  const whole = form.safeParse(decoded.value.slice(0, KNOWN_ITEMS));
  const shown = publicForm.safeParse(decoded.value[KNOWN_ITEMS]);
  if (!whole.success) return undefined;
  if (!shown.success) return bytes;
  const [seq, expiresMs, , addresses] = whole.data;
  const [mask, dialable, signature] = shown.data;
  const stated = encodePayload([seq - 1, expiresMs, dialable, addresses.filter((_, at) => (mask >> at) & 1)]);
  return concat([bytes.subarray(0, ID_BYTES), signature, stated]);
}

/** Why a record is invalid at `nowMs`, or `undefined` if its expiry is acceptable. */
export function untimelyReason(
  { expiresMs }: Pick<AddressRecord, 'expiresMs'>,
  nowMs: number,
): RecordReason | undefined {
  if (expiresMs <= nowMs) return 'expired';
  return expiresMs > nowMs + MAX_RECORD_LIFE_MS ? 'too-far-ahead' : undefined;
}

function no(reason: RecordReason): ReadRecord {
  return { ok: false, reason };
}
