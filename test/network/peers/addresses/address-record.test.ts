import { Buffer } from 'node:buffer';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { encodePayload } from '../../../../src/marks/payload-cbor-codec.ts';
import {
  makeAddressRecord,
  MAX_RECORD_LIFE_MS,
  readAddressRecord,
  RECORD_LIFE_MS,
} from '../../../../src/network/peers/addresses/address-record.ts';
import { identityFromSeed } from '../../../../src/transport/identity.ts';

const NOW = 1_800_000_000_000;
const identity = identityFromSeed(new Uint8Array(32).fill(7));
const addresses = ['ws://192.0.2.1:7700', 'wss://ann.example'];
const given = { seq: 3, expiresMs: NOW + RECORD_LIFE_MS, addresses, dialable: true };
const bytes = makeAddressRecord(identity, given);

/** A record of our choice under a good signature. */
function signed(seq: unknown, addresses: unknown, ...more: readonly unknown[]): Uint8Array {
  const stated = encodePayload([seq, given.expiresMs, true, addresses, ...more]);
  return Buffer.concat([
    identity.publicKey,
    identity.sign(Buffer.concat([Buffer.from('hearsay/1 address record'), stated])),
    stated,
  ]);
}

describe('an address record', () => {
  test('a record can be read as it was made', () =>
    expect(readAddressRecord(bytes, NOW)).toEqual({ ok: true, record: { id: identity.id, ...given } }));

  test('equal contents give equal bytes, also from other implementations', () => {
    expect(Buffer.from(signed(3, addresses))).toEqual(Buffer.from(bytes));
    expect(
      Buffer.from(
        makeAddressRecord(identity, {
          ...given,
          addresses: ['ws://192.0.2.1:7700/', `wss://ANN.example:443#${identity.id}`],
        }),
      ),
    ).toEqual(Buffer.from(bytes));
  });

  test('a record may have no address', () =>
    expect(
      readAddressRecord(makeAddressRecord(identity, { ...given, addresses: [], dialable: false }), NOW),
    ).toMatchObject({ ok: true }));

  test('eight addresses of 40 characters fit into a record', () => {
    const eight = Array.from({ length: 8 }, (_, n) => `wss://node-number-${n}.somewhere.example:7700`.slice(0, 40));
    expect(makeAddressRecord(identity, { ...given, addresses: eight }).length).toBeLessThanOrEqual(512);
  });

  test('making a record of more than 512 bytes, or with nine addresses, throws', () => {
    const long = Array.from({ length: 4 }, (_, n) => `ws://${'x'.repeat(60)}.${'y'.repeat(40)}${n}.example`);
    expect(() => makeAddressRecord(identity, { ...given, addresses: long })).toThrow(
      expect.objectContaining({ code: 'HEARSAY_TOO_LARGE' }),
    );
    expect(() =>
      makeAddressRecord(identity, { ...given, addresses: Array.from({ length: 9 }, () => 'ws://a.b') }),
    ).toThrow(expect.objectContaining({ code: 'HEARSAY_TOO_LARGE', value: 9 }));
    expect(() => makeAddressRecord(identity, { ...given, addresses: ['nowhere'] })).toThrow(
      expect.objectContaining({ code: 'HEARSAY_BAD_ADDRESS' }),
    );
  });

  test.each<[string, Uint8Array, number, string]>([
    ['at its expiry', bytes, given.expiresMs, 'expired'],
    ['72 h and 1 ms before its expiry', bytes, given.expiresMs - MAX_RECORD_LIFE_MS - 1, 'too-far-ahead'],
    ['of 513 bytes', new Uint8Array(513), NOW, 'too-large'],
    ['of no bytes', new Uint8Array(0), NOW, 'malformed'],
    ['with an extra byte', Buffer.concat([bytes, Uint8Array.of(0)]), NOW, 'malformed'],
    ['with a seq below 0', signed(-1, addresses), NOW, 'malformed'],
    [
      'with nine addresses',
      signed(
        3,
        Array.from({ length: 9 }, () => 'ws://a.b'),
      ),
      NOW,
      'malformed',
    ],
    [
      'with the signature of another peer',
      Buffer.concat([identityFromSeed(new Uint8Array(32).fill(8)).publicKey, bytes.subarray(32)]),
      NOW,
      'bad-signature',
    ],
    ['with half a signature', Buffer.concat([bytes.subarray(0, 64), bytes.subarray(96)]), NOW, 'malformed'],
  ])('a record %s is refused', (_name, record, nowMs, reason) =>
    expect(readAddressRecord(record, nowMs)).toEqual({ ok: false, reason }),
  );

  test('a record may have items that we do not know, and we leave out addresses that we cannot read', () =>
    expect(
      readAddressRecord(signed(3, ['nowhere', ...addresses, `ws://a.b#${'a'.repeat(64)}`], { more: 1 }), NOW),
    ).toEqual({ ok: true, record: { id: identity.id, ...given } }));

  test('a record is valid from 72 h before its expiry', () =>
    expect(readAddressRecord(bytes, given.expiresMs - MAX_RECORD_LIFE_MS)).toMatchObject({ ok: true }));

  test('a record with any bit changed is refused', async () => {
    await fc.assert(
      fc.property(fc.nat(bytes.length - 1), fc.nat(7), (index, bit) => {
        const altered = bytes.slice();
        altered[index] = (altered[index] ?? 0) ^ (1 << bit);
        return !readAddressRecord(altered, NOW).ok;
      }),
      { numRuns: 300 },
    );
  });

  test('reading a record never throws', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 520 }), (any) => !readAddressRecord(any, NOW).ok),
      { numRuns: 1_000 },
    );
  });
});
