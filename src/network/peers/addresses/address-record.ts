/**
 * Signed address records: where a peer says it can be dialled (docs/protocol/links.md#address-records). Other peers
 * forward them, so each is self-certifying.
 *
 *     id 32 · signature 64 · [seq, expiresMs, dialable, addresses] as a payload (marks/payload-cbor-codec.ts)
 *
 * The signature is Ed25519 over a domain tag and that payload. Future versions may add items, and other forms of
 * addresses. A reader ignores those, and forwards the record unchanged.
 */
import * as z from 'zod/mini';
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

/**
 * Makes and signs a record.
 * @param given.expiresMs should be `now + RECORD_LIFE_MS`
 * @throws HearsayError `HEARSAY_BAD_ADDRESS`, or `HEARSAY_TOO_LARGE` for more than 8 addresses or 512 bytes in all
 */
export function makeAddressRecord(identity: Identity, given: Omit<AddressRecord, 'id'>): Uint8Array {
  const { addresses, dialable, expiresMs, seq } = given;
  if (addresses.length > MAX_RECORD_ADDRESSES) {
    throw new HearsayError('HEARSAY_TOO_LARGE', {
      field: 'addresses',
      rule: `to be at most ${MAX_RECORD_ADDRESSES}`,
      value: addresses.length,
    });
  }
  const stated = encodePayload([seq, expiresMs, dialable, addresses.map((address) => parseAddress(address).url)]);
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
