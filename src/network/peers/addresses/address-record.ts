/**
 * Signed address records: where a peer says it can be dialled. Other peers pass them on, so each carries its own proof.
 *
 *     id 32 · signature 64 · [seq, expiresMs, dialable, addresses] as a payload (marks/payload.ts)
 *
 * The signature is Ed25519 over a domain tag and that payload. Later versions may add items, and other forms of
 * addresses. We leave those out, and pass the record on as it came.
 */
import * as z from 'zod/mini';
import { concat } from '../../../base/util/concat.ts';
import { HearsayError } from '../../../base/errors.ts';
import { ID_BYTES } from '../../../base/ids.ts';
import type { PeerId } from '../../../base/ids.ts';
import { decodePayload, encodePayload } from '../../../marks/payload.ts';
import { isAddress, parseAddress } from '../../../transport/address/address.ts';
import { peerIdOf, verify } from '../../../transport/identity.ts';
import type { Identity } from '../../../transport/identity.ts';
import { tupleOf } from '../../../base/util/zod-tuple.ts';

/** Largest encoded record (our choice: eight addresses of about 40 characters fit). */
export const MAX_RECORD_BYTES = 512;
/** Addresses in one record (our choice). */
export const MAX_RECORD_ADDRESSES = 8;
/** The longest time until a record may expire (our choice). */
export const MAX_RECORD_LIFE_MS: number = 72 * 60 * 60 * 1000;
/** How long ours last (our choice: a day less than allowed, because links tolerate a clock that is a day behind). */
export const RECORD_LIFE_MS: number = 48 * 60 * 60 * 1000;

const DOMAIN: Uint8Array = new TextEncoder().encode('hearsay/1 address record');
const STATED_AT: number = ID_BYTES + 64;

export interface AddressRecord {
  readonly id: PeerId;
  /** Rises with each record of this peer, and the highest counts. Never read it as a time. */
  readonly seq: number;
  /** Ms since 1970. */
  readonly expiresMs: number;
  /** Best first, at most 8, without peer ids. */
  readonly addresses: readonly string[];
  /** Whether strangers may dial these: not if all its links are carried. */
  readonly dialable: boolean;
}

/** Why we do not accept a record. Stable, for counting. */
export type RecordReason = 'too-large' | 'malformed' | 'bad-signature' | 'expired' | 'too-far-ahead';

export type ReadRecord =
  { readonly ok: true; readonly record: AddressRecord } | { readonly ok: false; readonly reason: RecordReason };

const form = tupleOf(
  z.int().check(z.minimum(0)),
  z.int().check(z.minimum(0)),
  z.boolean(),
  z.array(z.string()).check(z.maxLength(MAX_RECORD_ADDRESSES)),
);
/** Later versions may add more. */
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

/** Reads and checks a record. Never throws. */
export function readAddressRecord(bytes: Uint8Array, nowMs: number): ReadRecord {
  if (bytes.length > MAX_RECORD_BYTES) return no('too-large');
  const stated = bytes.subarray(STATED_AT);
  const decoded = decodePayload(stated);
  const read = form.safeParse(
    decoded.ok && Array.isArray(decoded.value) ? decoded.value.slice(0, KNOWN_ITEMS) : undefined,
  );
  if (!read.success) return no('malformed');
  const [seq, expiresMs, dialable, addresses] = read.data;
  // The cheap checks come first: the signature costs a hundred times as much as all of them.
  const untimely = untimelyReason({ expiresMs }, nowMs);
  if (untimely !== undefined) return no(untimely);
  const id = peerIdOf(bytes.subarray(0, ID_BYTES));
  if (!verify(id, concat([DOMAIN, stated]), bytes.subarray(ID_BYTES, STATED_AT))) return no('bad-signature');
  return { ok: true, record: { id, seq, expiresMs, dialable, addresses: addresses.filter(isAddress) } };
}

/** Why a record does not count at that time, or `undefined` if it does. */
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
