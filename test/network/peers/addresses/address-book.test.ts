import { describe, expect, jest, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { PeerId } from '../../../../src/base/ids.ts';
import { decodePayload, encodePayload } from '../../../../src/marks/payload-cbor-codec.ts';
import { AddressBook, MAX_WORKED } from '../../../../src/network/peers/addresses/address-book.ts';
import { makeAddressRecord, RECORD_LIFE_MS } from '../../../../src/network/peers/addresses/address-record.ts';
import { parseAddress, privateNetworkOf } from '../../../../src/transport/address/address.ts';
import { identityFromSeed, type Identity } from '../../../../src/transport/identity.ts';

const NOW = 1_800_000_000_000;
const who = (seed: number): Identity => identityFromSeed(new Uint8Array(32).fill(seed));
const [self, bob, cat, dan, eve] = [who(1), who(2), who(3), who(4), who(5)] as const;
const at = (n: number): string => `ws://192.0.2.${n}:7700`;

const record = (
  identity: Identity,
  seq: number,
  addresses: readonly string[],
  expiresMs: number = NOW + RECORD_LIFE_MS,
): Uint8Array => makeAddressRecord(identity, { seq, expiresMs, addresses, dialable: true });

const REST = {
  maxTopicRecords: 64,
  allows: (address: string): boolean => privateNetworkOf(parseAddress(address).host) === undefined,
};

function book({ maxRecords = 10, pals = [] as readonly Identity[] } = {}): AddressBook {
  return new AddressBook({ self: self.id, ...REST, maxRecords, isPal: (peer) => pals.some(({ id }) => id === peer) });
}

test('a peer that makes records up pushes out its own, not those from others', () => {
  const addresses = book({ maxRecords: 4 });
  addresses.learn(record(bob, 1, [at(1)]), NOW, cat.id);
  for (let seed = 10; seed < 20; seed += 1) addresses.learn(record(who(seed), 1, [at(2)]), NOW + seed, eve.id);
  expect(addresses.size).toBe(4);
  expect(addresses.addressesOf(bob.id, NOW)).toEqual([at(1)]);
  expect(addresses.addressesOf(who(19).id, NOW)).toEqual([at(2)]);
});

describe('an address book', () => {
  test('addresses that worked come first, the latest at the top, then those in the record', () => {
    const addresses = book();
    addresses.worked(bob.id, at(1), NOW);
    addresses.worked(bob.id, at(2), NOW);
    expect(addresses.learn(record(bob, 1, [at(3), at(1)]), NOW)).toEqual({ ok: true, id: bob.id, changed: true });
    expect(addresses.addressesOf(bob.id, NOW)).toEqual([at(2), at(1), at(3)]);
    addresses.worked(bob.id, `${at(1)}/#${bob.id}`, NOW);
    expect(addresses.addressesOf(bob.id, NOW)).toEqual([at(1), at(2), at(3)]);
    expect(addresses.addressesOf(cat.id, NOW)).toEqual([]);
  });

  test('the book keeps the last 8 addresses that worked', () => {
    const addresses = book();
    for (let n = 0; n <= MAX_WORKED; n += 1) addresses.worked(bob.id, at(n), NOW);
    expect(addresses.addressesOf(bob.id, NOW)).toEqual([8, 7, 6, 5, 4, 3, 2, 1].map(at));
  });

  test('the record with the highest seq counts, in whatever order they come', () => {
    const addresses = book();
    addresses.learn(record(bob, 2, [at(2)]), NOW);
    expect(addresses.learn(record(bob, 1, [at(1)]), NOW)).toEqual({ ok: true, id: bob.id, changed: false });
    expect(addresses.learn(record(bob, 2, [at(9)]), NOW)).toEqual({ ok: true, id: bob.id, changed: false });
    expect(addresses.addressesOf(bob.id, NOW)).toEqual([at(2)]);
    expect(addresses.learn(record(bob, 3, [at(3)]), NOW)).toEqual({ ok: true, id: bob.id, changed: true });
    expect(addresses.addressesOf(bob.id, NOW)).toEqual([at(3)]);
  });

  test('an expired record gives no addresses, and an older one does not replace it', () => {
    const addresses = book();
    addresses.learn(record(bob, 2, [at(2)], NOW + 1_000), NOW);
    expect(addresses.recordOf(bob.id, NOW + 999)).toEqual(record(bob, 2, [at(2)], NOW + 1_000));
    expect([addresses.recordOf(bob.id, NOW + 1_000), addresses.addressesOf(bob.id, NOW + 1_000)]).toEqual([
      undefined,
      [],
    ]);
    expect(addresses.learn(record(bob, 1, [at(1)]), NOW + 1_000)).toEqual({ ok: true, id: bob.id, changed: false });
  });

  test("a pal's expired record is still dialled, also after a restart, and never forwarded", () => {
    const addresses = book({ pals: [bob] });
    for (const [n, identity] of [bob, cat].entries()) addresses.learn(record(identity, 1, [at(n)]), NOW);
    const later = NOW + 10 * RECORD_LIFE_MS;
    const options = { self: self.id, ...REST, maxRecords: 10, isPal: (peer: string) => peer === bob.id };
    for (const one of [addresses, AddressBook.fromBytes(addresses.toBytes(), options, later)]) {
      expect([bob, cat].map(({ id }) => one.addressesOf(id, later))).toEqual([[at(0)], []]);
      expect(one.recordOf(bob.id, later)).toBeUndefined();
    }
  });

  test('bad records are refused with a reason, and so are those about ourselves', () => {
    const addresses = book();
    expect(addresses.learn(Uint8Array.of(1), NOW)).toEqual({ ok: false, reason: 'malformed' });
    expect(addresses.learn(record(self, 1, [at(1)]), NOW)).toEqual({ ok: false, reason: 'ourselves' });
    addresses.worked(self.id, at(1), NOW);
    expect(addresses.size).toBe(0);
  });

  const inside = [
    'ws://10.0.0.1:7700',
    'ws://127.0.0.1:7700',
    'ws://[::1]:7700',
    'ws://169.254.169.254',
    'ws://router.local',
  ];
  test('private addresses in the record of a stranger are not dialled', () => {
    const addresses = book();
    addresses.learn(record(bob, 1, [...inside, at(1)]), NOW);
    expect(addresses.addressesOf(bob.id, NOW)).toEqual([at(1)]);
  });

  test('private addresses are dialled if they worked before, or if the peer is a pal', () => {
    const addresses = book({ pals: [cat] });
    addresses.learn(record(bob, 1, inside), NOW);
    addresses.worked(bob.id, inside[0] ?? '', NOW);
    expect(addresses.addressesOf(bob.id, NOW)).toEqual([inside[0]]);
    addresses.learn(record(cat, 1, inside), NOW);
    expect(addresses.addressesOf(cat.id, NOW)).toEqual(inside);
  });
});

describe('a full address book', () => {
  test('a full book first drops peers whose record has expired', () => {
    const addresses = book({ maxRecords: 2 });
    addresses.learn(record(bob, 1, [at(1)]), NOW);
    addresses.learn(record(cat, 1, [at(2)], NOW + 10), NOW + 1);
    addresses.learn(record(dan, 1, [at(3)]), NOW + 10);
    expect([bob, cat, dan].map(({ id }) => addresses.addressesOf(id, NOW + 10))).toEqual([[at(1)], [], [at(3)]]);
    expect(addresses.size).toBe(2);
  });

  test('a full book then drops the peers that we never reached, and then those reached longest ago', () => {
    const addresses = book({ maxRecords: 2 });
    addresses.worked(bob.id, at(1), NOW);
    addresses.learn(record(cat, 1, [at(2)]), NOW + 1);
    addresses.learn(record(dan, 1, [at(3)]), NOW + 2);
    expect([bob, cat, dan].map(({ id }) => addresses.addressesOf(id, NOW))).toEqual([[at(1)], [], [at(3)]]);
    addresses.worked(dan.id, at(3), NOW + 3);
    addresses.worked(eve.id, at(4), NOW + 4);
    expect([bob, dan, eve].map(({ id }) => addresses.addressesOf(id, NOW))).toEqual([[], [at(3)], [at(4)]]);
  });

  test('a flood of records does not push out a peer that we have reached', () => {
    const addresses = book({ maxRecords: 1 });
    addresses.worked(bob.id, at(1), NOW);
    expect(addresses.learn(record(cat, 1, [at(2)]), NOW + 1)).toEqual({ ok: false, reason: 'full' });
    expect(addresses.addressesOf(bob.id, NOW)).toEqual([at(1)]);
  });

  test('pals always stay, and do not count towards the bound', () => {
    const addresses = book({ maxRecords: 1, pals: [bob, cat] });
    for (const [n, identity] of [bob, cat, dan].entries()) addresses.learn(record(identity, 1, [at(n)]), NOW + n);
    expect(addresses.size).toBe(3);
    addresses.learn(record(eve, 1, [at(9)]), NOW + 9);
    expect([bob, cat, dan, eve].map(({ id }) => addresses.addressesOf(id, NOW + 9))).toEqual([
      [at(0)],
      [at(1)],
      [],
      [at(9)],
    ]);
  });

  test('the bound holds for any sequence of records and dials', async () => {
    const all = [bob, cat, dan, eve];
    const records = all.map((identity) => record(identity, 1, [at(1)]));
    const act = fc.record({ learn: fc.boolean(), who: fc.nat(3), afterMs: fc.nat(10) });
    await fc.assert(
      fc.property(fc.array(act, { maxLength: 30 }), (acts) => {
        const addresses = book({ maxRecords: 2, pals: [bob] });
        return acts.every(({ learn, who: index, afterMs }) => {
          if (learn) addresses.learn(records[index] ?? Uint8Array.of(), NOW + afterMs);
          else addresses.worked(all[index]?.id as PeerId, at(afterMs), NOW + afterMs);
          return addresses.size <= 3;
        });
      }),
      { numRuns: 200 },
    );
  });
});

describe('on disk', () => {
  const options = { self: self.id, ...REST, maxRecords: 10, isPal: () => false };

  test('a saved book can be read again, without records that have expired', () => {
    const addresses = book();
    addresses.worked(bob.id, at(1), NOW);
    addresses.learn(record(bob, 1, [at(2)], NOW + 1_000), NOW);
    addresses.learn(record(cat, 1, [at(3)]), NOW);
    const again = AddressBook.fromBytes(addresses.toBytes(), options, NOW);
    expect([again.addressesOf(bob.id, NOW), again.addressesOf(cat.id, NOW)]).toEqual([[at(1), at(2)], [at(3)]]);
    expect(again.toBytes()).toEqual(addresses.toBytes());
    expect(AddressBook.fromBytes(addresses.toBytes(), options, NOW + 1_000).addressesOf(bob.id, NOW)).toEqual([at(1)]);
  });

  test('a saved record is verified on first use, and gives nothing if it is forged', () => {
    const addresses = book();
    const bytes = record(bob, 1, [at(2)]);
    addresses.learn(record(cat, 1, [at(3)]), NOW - 1);
    addresses.learn(bytes, NOW);
    const saved = Buffer.from(addresses.toBytes());
    saved[saved.indexOf(bytes) + 40]! ^= 1;
    const read = jest.spyOn(AddressBook.prototype, 'read');
    const again = AddressBook.fromBytes(new Uint8Array(saved), { ...options, maxRecords: 2 }, NOW);
    again.worked(dan.id, at(4), NOW);
    expect(again.size).toBe(2);
    expect(read).toHaveBeenCalledTimes(0);
    expect([again.addressesOf(bob.id, NOW), again.recordOf(bob.id, NOW)]).toEqual([[], undefined]);
    expect(read).toHaveBeenCalledTimes(1);
    read.mockRestore();
  });

  test('a saved book shrinks to a lower bound at its next change', () => {
    const addresses = book();
    for (const [n, identity] of [bob, cat, dan].entries()) addresses.worked(identity.id, at(n), NOW + n);
    const again = AddressBook.fromBytes(addresses.toBytes(), { ...options, maxRecords: 1 }, NOW + 2);
    again.worked(dan.id, at(2), NOW + 3);
    expect([again.size, again.addressesOf(dan.id, NOW)]).toEqual([1, [at(2)]]);
  });

  test('a full book retains the addresses of a pal, although it is read before the pals are known', () => {
    const addresses = book({ maxRecords: 2, pals: [bob] });
    for (const [n, identity] of [bob, cat, dan].entries()) addresses.worked(identity.id, at(n), NOW + n);
    const pals = new Set<PeerId>();
    const isPal = (peer: PeerId): boolean => pals.has(peer);
    const again = AddressBook.fromBytes(addresses.toBytes(), { ...options, maxRecords: 2, isPal }, NOW + 2);
    pals.add(bob.id);
    again.worked(eve.id, at(3), NOW + 3);
    expect([bob, cat, dan, eve].map(({ id }) => again.addressesOf(id, NOW))).toEqual([[at(0)], [], [at(2)], [at(3)]]);
  });

  test('fields of a later version do no harm', () => {
    const addresses = book();
    addresses.worked(bob.id, at(1), NOW);
    const decoded = decodePayload(addresses.toBytes());
    const saved = (decoded.ok ? decoded.value : {}) as { readonly entries: readonly object[] };
    const later = { ...saved, entries: saved.entries.map((entry) => ({ ...entry, more: 1 })), more: 1 };
    expect(AddressBook.fromBytes(encodePayload(later), options, NOW).toBytes()).toEqual(addresses.toBytes());
  });

  test.each<[string, Uint8Array]>([
    ['a book that is not CBOR', Uint8Array.of(0xff)],
    ['a book of another version', encodePayload({ version: 2, entries: [] })],
    ['a malformed entry', encodePayload({ version: 1, entries: [{ peer: 'x' }] })],
  ])('%s is a typed error', (_name, bytes) => {
    expect(() => AddressBook.fromBytes(bytes, options, NOW)).toThrow(
      expect.objectContaining({ code: 'HEARSAY_STORE_DAMAGED' }),
    );
  });
});
