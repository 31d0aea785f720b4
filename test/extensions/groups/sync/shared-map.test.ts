/** The map that all members of a group have. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { SharedMap, type MapEntry } from '../../../../src/extensions/groups/sync/shared-map.ts';
import { shortHash, signed } from '../../../../src/extensions/groups/keys/keyring.ts';
import { decodePayload, encodePayload } from '../../../../src/marks/payload-cbor-codec.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import { CircleOfV2, type Member } from '../support/circle.ts';
import { idOf } from '../support/members.ts';

const put = (member: Member, values: Readonly<Record<string, unknown>>): boolean => {
  const isRefused = member.act((core) => core.map.put(values));
  member.circle.settle();
  return isRefused;
};
const read = ({ core }: Member): unknown => core.snapshot.type === 'all' && Object.fromEntries(core.snapshot.map);

/** A device without a group. Its signature is a byte that says whether it is genuine. */
class Device {
  readonly map: SharedMap;
  readonly out = new Set<PeerId>();
  checks = 0;
  dropped: readonly MapEntry[] = [];

  constructor(our: PeerId, maxBytes = 10_000, saved: readonly Uint8Array[] = []) {
    this.map = new SharedMap(
      {
        our,
        sign: (body) => signed(our, () => new Uint8Array(64).fill(1), body),
        isGenuine: (bytes) => {
          this.checks += 1;
          return bytes[40] === 1;
        },
        mayWrite: (device) => !this.out.has(device),
        changed: (_added, dropped) => (this.dropped = dropped),
      },
      maxBytes,
      saved,
    );
  }

  get values(): unknown {
    return Object.fromEntries(this.map.values);
  }

  /** Everything that a device with this summary lacks. */
  entries(theirs: unknown = {}): Uint8Array[] {
    const decoded = decodePayload(this.map.missing(theirs, Infinity) ?? encodePayload([]));
    return decoded.ok ? (decoded.value as Uint8Array[]) : [];
  }

  learn(from: Device, pick: (entry: Uint8Array, i: number) => boolean = () => true): boolean {
    return this.map.merge(encodePayload(from.entries(this.map.summary()).filter(pick)));
  }
}

test('all members have the last value of each key, also those who come later, and after a restart', () => {
  const circle = new CircleOfV2('Ann', 'Bob');
  const [ann, bob] = circle.members as [Member, Member];
  put(ann, { tea: 'green', milk: 1 });
  put(bob, { tea: 'black', milk: null });
  bob.restart();
  const cat = circle.join('Cat');
  expect([ann, bob, cat].map(read)).toEqual([{ tea: 'black' }, { tea: 'black' }, { tea: 'black' }]);
});

test('whoever writes what is there already tells nobody', () => {
  const [ann, bob] = new CircleOfV2('Ann', 'Bob').members as [Member, Member];
  put(ann, { tea: { hot: true, milk: 1 } });
  ann.circle.traffic = 0;
  put(bob, { tea: { milk: 1, hot: true }, sugar: null });
  expect(ann.circle.traffic).toBe(0);
});

test('what a removed member wrote ends, and nobody takes more from that member', () => {
  const [ann, bob, mal] = new CircleOfV2('Ann', 'Bob', 'Mal').members as [Member, Member, Member];
  put(mal, { tea: 'poison' });
  put(ann, { milk: 2 });
  ann.act((core) => core.membership.remove([mal.identity.id]));
  ann.circle.settle();
  expect([put(mal, { milk: 'sour' }), read(bob), read(ann)]).toEqual([true, { milk: 2 }, { milk: 2 }]);
  bob.restart();
  expect(read(bob)).toEqual({ milk: 2 });
});

test('a device that runs on an old copy of its directory takes no number again', () => {
  const [ann, bob] = new CircleOfV2('Ann', 'Bob').members as [Member, Member];
  put(bob, { tea: 'green' });
  const copy = new Map(bob.saved);
  put(bob, { milk: 1 });
  bob.disconnect();
  bob.saved = copy;
  bob.start();
  bob.act((core) => core.author.restored());
  bob.start();
  put(bob, { sugar: 2 });
  bob.connect();
  expect([read(ann), read(bob)]).toEqual(Array(2).fill({ tea: 'green', milk: 1, sugar: 2 }));
});

test('who gets only some entries of a device asks for the others', () => {
  const [ann, bob] = [new Device(idOf(1)), new Device(idOf(2))];
  ann.map.put({ left: 'trip' });
  ann.map.put({ joined: 'book' });
  bob.learn(ann, (_entry, i) => i === 1);
  expect([bob.values, bob.map.lacks(ann.map.summary())]).toEqual([{ joined: 'book' }, true]);
  bob.learn(ann);
  expect([bob.values, bob.map.lacks(ann.map.summary())]).toEqual([{ joined: 'book', left: 'trip' }, false]);
});

test('one signature proves all entries of a device, and an altered one is left out', () => {
  const [ann, bob, cat] = [new Device(idOf(1)), new Device(idOf(2)), new Device(idOf(3))];
  ann.map.put(Object.fromEntries(Array.from({ length: 50 }, (_, i) => [`key ${i}`, i])));
  bob.learn(ann);
  expect([bob.map.values.size, bob.checks]).toEqual([50, 1]);
  const altered = ann.entries();
  altered[7] = Uint8Array.from(altered[7]!, (byte, i) => (i === 40 ? 0 : byte));
  cat.map.merge(encodePayload(altered));
  expect([cat.map.values.size, cat.map.values.has('key 7'), cat.map.lacks(ann.map.summary())]).toEqual([
    49,
    false,
    true,
  ]);
});

test('a device that has no room for a value writes nothing of it, and others take no more from a liar', () => {
  const [ann, liar] = [new Device(idOf(1), 1_000), new Device(idOf(2), Infinity)];
  ann.map.put({ tea: 1 });
  expect([ann.map.put({ milk: 1, photo: 'x'.repeat(1_000) }), ann.values]).toEqual([false, { tea: 1 }]);
  liar.map.put({ photo: 'x'.repeat(1_000) });
  expect([ann.learn(liar), ann.values]).toEqual([false, { tea: 1 }]);
});

test('nobody can write the newest value for ever', () => {
  const [ann, mal] = [new Device(idOf(1)), new Device(idOf(2))];
  const body = { map: 'tea', value: 'poison', count: 2 ** 40 + 1, number: 1 };
  ann.map.merge(encodePayload([signed(idOf(2), () => new Uint8Array(64).fill(1), body)]));
  expect(ann.values).toEqual({});
  ann.map.merge(encodePayload([signed(idOf(2), () => new Uint8Array(64).fill(1), { ...body, count: 2 ** 40 })]));
  ann.map.put({ milk: 1 });
  ann.out.add(idOf(2));
  ann.map.recount();
  ann.map.put({ tea: 'green' });
  expect([ann.values, ann.map.lacks(mal.map.summary())]).toEqual([{ tea: 'green', milk: 1 }, false]);
});

test('any order of differences, in any portions, gives the same values', async () => {
  const step = fc.record({
    by: fc.nat(2),
    from: fc.nat(2),
    key: fc.constantFrom('a', 'b', 'c'),
    value: fc.option(fc.nat(3)),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const devices = [1, 2, 3].map((number) => new Device(idOf(number)));
      for (const { by, from, key, value } of steps) {
        devices[by]!.map.put({ [key]: value });
        devices[by]!.learn(devices[from]!, (_entry, i) => i % 2 === 0);
      }
      for (let round = 0; round < 3; round += 1)
        for (const one of devices)
          for (const other of devices) if (one.map.lacks(other.map.summary())) one.learn(other);
      const restarted = new Device(idOf(1), 10_000, devices[1]!.entries());
      for (const device of [...devices, restarted]) expect(device.values).toEqual(devices[0]!.values);
      expect(restarted.map.summary()).toEqual(devices[1]!.map.summary());
    }),
    { numRuns: 200 },
  );
});

test('an unsigned entry cannot prove itself by taking the number of a signed one', () => {
  const [ann, bob] = [new Device(idOf(1)), new Device(idOf(2))];
  ann.map.put({ tea: 'green' });
  const [genuine] = ann.entries() as [Uint8Array];
  const others = shortHash(encodePayload([shortHash(genuine)]));
  const forged = signed(idOf(1), () => new Uint8Array(64), { map: 'milk', value: 1, count: 1, number: 1, others });
  bob.map.merge(encodePayload([forged, genuine]));
  expect(bob.values).toEqual({ tea: 'green' });
});
