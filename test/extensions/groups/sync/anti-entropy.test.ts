import { describe, expect, test } from '@jest/globals';
import { PART_BYTES } from '../../../../src/extensions/groups/sync/summaries.ts';
import {
  SYNC_VERSION,
  TIMEOUT_MS,
  AntiEntropy,
  partsOf,
  type Replica,
  type SyncMessage,
} from '../../../../src/extensions/groups/sync/anti-entropy.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import { idOf } from '../support/members.ts';

const [ANN, BOB, CAT] = [idOf(1), idOf(2), idOf(3)];
const NOTHING = new Uint8Array(0);

/** A replica that holds one number. Members end up with the highest. */
class Highest implements Replica {
  value: number;
  bytes: Uint8Array | undefined;
  constructor(value: number) {
    this.value = value;
  }
  summary = (): unknown => this.value;
  lacks = (theirs: unknown): boolean => (theirs as number) > this.value;
  missing = (theirs: unknown): Uint8Array | undefined =>
    this.bytes ?? ((theirs as number) < this.value ? Uint8Array.of(this.value) : undefined);
  merge = (bytes: Uint8Array): boolean => {
    const [value = 0] = bytes;
    if (value === 255) throw new Error('garbage');
    const isNew = value > this.value;
    this.value = Math.max(this.value, value);
    return isNew;
  };
}

function member(
  replicas: Readonly<Record<string, Highest>>,
  first: readonly string[] = [],
  mayHave: (peer: PeerId, name: string) => boolean = () => true,
  mayGive: (peer: PeerId, name: string) => boolean = () => true,
): { sync: AntiEntropy; out: [PeerId, SyncMessage][]; tooLarge: string[]; lacking: boolean[] } {
  const out: [PeerId, SyncMessage][] = [];
  const tooLarge: string[] = [];
  /** At each call of `reviewed`, whether Ann was known not to sync the replica `doc`. */
  const lacking: boolean[] = [];
  const sync: AntiEntropy = new AntiEntropy(
    {
      send: (to, message) => out.push([to, message]),
      hashOf: JSON.stringify,
      statusFor: () => null,
      mayHave,
      mayGive,
      reviewed: () => void lacking.push(sync.lacks(ANN, 'doc')),
      tooLarge: (name) => tooLarge.push(name),
    },
    first,
  );
  for (const [name, replica] of Object.entries(replicas)) sync.add(name, replica);
  return { sync, out, tooLarge, lacking };
}

const hello = (summaries: Readonly<Record<string, unknown>>): SyncMessage => ({
  type: 'hello',
  hash: JSON.stringify(summaries),
  status: null,
});
const have = (summaries: Readonly<Record<string, unknown>>): SyncMessage => ({ type: 'have', summaries });
const want = (name: string, summary: unknown): SyncMessage => ({ type: 'want', name, summary });
/** For all summaries. */
const ASK = want('', { version: SYNC_VERSION });
const give = (name: string, bytes: Uint8Array, part = 0, of = 1): SyncMessage => ({
  type: 'give',
  name,
  part,
  of,
  bytes,
});
const nothing = (name: string): SyncMessage => give(name, NOTHING, 0, 0);

describe('asking', () => {
  test('a delta of the largest size is merged, although its last part is not full', () => {
    const log = new Highest(1);
    const { sync } = member({ log });
    sync.met(ANN);
    sync.received(ANN, have({ log: 7 }), 0);
    for (const part of partsOf('log', new Uint8Array(4 * 2 ** 20).fill(7))) sync.received(ANN, part, 0);
    expect(log.value).toBe(7);
  });

  test('a neighbour is not asked for a replica until its deltas are accepted', () => {
    let isMember = false;
    const { sync, out } = member({ log: new Highest(3) }, [], undefined, () => isMember);
    sync.met(ANN);
    sync.received(ANN, hello({ log: 3 }), 0);
    out.length = 0;
    sync.missed(['log'], 0);
    expect([out, sync.isCaughtUp]).toEqual([[], true]);
    isMember = true;
    sync.tick(TIMEOUT_MS);
    expect(out).toEqual([[ANN, want('log', 3)]]);
  });

  test('new neighbours with the same data say only that', () => {
    const { sync, out } = member({ log: new Highest(3) });
    sync.met(ANN);
    expect(out.splice(0)).toEqual([[ANN, hello({ log: 3 })]]);
    sync.received(ANN, hello({ log: 3 }), 0);
    expect([out, sync.isCaughtUp]).toEqual([[], true]);
  });

  test('a new neighbour with other data learns what we have, and we ask for its summaries', () => {
    const { sync, out } = member({ log: new Highest(3) });
    sync.met(ANN);
    out.length = 0;
    sync.received(ANN, hello({ log: 2 }), 0);
    // Asking again gets nothing more.
    for (let i = 0; i < 100; i += 1) sync.received(ANN, ASK, 0);
    expect(out).toEqual([
      [ANN, ASK],
      [ANN, have({ log: 3 })],
    ]);
    expect(sync.isCaughtUp).toBe(false);
  });

  test('a new neighbour hears what we have. The others hear nothing, as nothing changed', () => {
    const { sync, out } = member({ log: new Highest(3) });
    sync.met(ANN);
    out.length = 0;
    sync.met(BOB);
    expect(out).toEqual([[BOB, hello({ log: 3 })]]);
  });

  describe('of neighbours with the same data, one says what it is', () => {
    const greeted = (): ReturnType<typeof member> => {
      const met = member({ log: new Highest(3) });
      for (const peer of [ANN, BOB, CAT]) met.sync.met(peer);
      met.out.length = 0;
      for (const peer of [ANN, BOB, CAT]) met.sync.received(peer, hello({ log: 5 }), 0);
      return met;
    };

    test('and any of them can give it', () => {
      const { sync, out } = greeted();
      expect(out.splice(0)).toEqual([[ANN, ASK]]);
      sync.received(ANN, have({ log: 5 }), 0);
      sync.left(ANN, 0);
      expect(out).toEqual([
        [ANN, want('log', 3)],
        [BOB, want('log', 3)],
      ]);
    });

    test.each<{ name: string; answer: (sync: AntiEntropy) => void }>([
      { name: 'says something else', answer: (sync) => sync.received(ANN, have({ log: 3 }), 0) },
      { name: 'is silent', answer: (sync) => sync.tick(TIMEOUT_MS) },
      { name: 'leaves', answer: (sync) => sync.left(ANN, 0) },
    ])('if it $name, we ask the others', ({ answer }) => {
      const { sync, out } = greeted();
      out.length = 0;
      answer(sync);
      expect(out.filter(([peer]) => peer !== ANN)).toEqual([
        [BOB, ASK],
        [CAT, ASK],
      ]);
    });
  });

  test('what we lack is asked of one neighbour, and only then do the others learn what we have now', () => {
    const { sync, out } = member({ log: new Highest(3) });
    for (const peer of [ANN, BOB]) sync.met(peer);
    out.length = 0;
    for (const peer of [ANN, BOB]) sync.received(peer, have({ log: 5 }), 0);
    expect(out.splice(0)).toEqual([[ANN, want('log', 3)]]);
    expect(sync.isCaughtUp).toBe(false);
    sync.received(ANN, give('log', Uint8Array.of(5)), 0);
    expect(out).toEqual([
      [ANN, have({ log: 5 })],
      [BOB, have({ log: 5 })],
    ]);
    expect(sync.isCaughtUp).toBe(true);
  });

  test.each<{ name: string; answer: (sync: AntiEntropy) => void }>([
    { name: 'garbage', answer: (sync) => sync.received(ANN, give('log', Uint8Array.of(255)), 0) },
    { name: 'nothing', answer: (sync) => sync.received(ANN, nothing('log'), 0) },
    { name: 'nothing new', answer: (sync) => sync.received(ANN, give('log', Uint8Array.of(1)), 0) },
    { name: 'no answer in time', answer: (sync) => sync.tick(TIMEOUT_MS) },
    { name: 'no answer, and a clock that went back', answer: (sync) => sync.tick(-3_600_000) },
    { name: 'a lost link', answer: (sync) => sync.left(ANN, 0) },
  ])('after $name from one neighbour, the next one is asked', ({ answer }) => {
    const { sync, out } = member({ log: new Highest(3) });
    for (const peer of [ANN, BOB]) sync.met(peer);
    for (const peer of [ANN, BOB]) sync.received(peer, have({ log: 5 }), 0);
    out.length = 0;
    answer(sync);
    expect(out).toEqual([[BOB, want('log', 3)]]);
  });

  test('a neighbour that always claims more, and gives nothing, cannot keep us from asking others', () => {
    const { sync, out } = member({ log: new Highest(3) });
    for (const peer of [ANN, BOB]) sync.met(peer);
    sync.received(ANN, have({ log: 9 }), 0);
    sync.received(BOB, have({ log: 5 }), 0);
    out.length = 0;
    sync.received(ANN, have({ log: 99 }), 0);
    sync.tick(TIMEOUT_MS);
    sync.received(ANN, have({ log: 100 }), 0);
    expect(out).toEqual([[BOB, want('log', 3)]]);
  });

  describe('after a `want` has timed out and was repeated', () => {
    const repeated = (times: number) => {
      const log = new Highest(1);
      const { sync, out } = member({ log });
      sync.met(ANN);
      sync.received(ANN, have({ log: 9 }), 0);
      for (let tick = 1; tick <= times; tick += 1) sync.tick(tick * TIMEOUT_MS);
      out.length = 0;
      const answer = (value: number) => sync.received(ANN, give('log', Uint8Array.of(value)), times * TIMEOUT_MS);
      return { log, sync, out, answer };
    };

    test.each([1, 3])('%i more answers with the same delta do not end the download', (times) => {
      const { log, sync, out, answer } = repeated(times);
      for (let count = 0; count <= times; count += 1) answer(5);
      expect([sync.isCaughtUp, out]).toEqual([false, [[ANN, want('log', 5)]]]);
      answer(9);
      expect([sync.isCaughtUp, log.value]).toEqual([true, 9]);
    });

    test('a second stall, after a skipped copy, does not end the download', () => {
      const { log, sync, answer } = repeated(1);
      for (const value of [5, 5]) answer(value);
      sync.tick(2 * TIMEOUT_MS);
      for (const value of [7, 7]) answer(value);
      expect(sync.isCaughtUp).toBe(false);
      answer(9);
      expect([sync.isCaughtUp, log.value]).toEqual([true, 9]);
    });

    test('a neighbour whose deltas never help is asked only once more', () => {
      const { sync, answer } = repeated(3);
      answer(1);
      sync.tick(4 * TIMEOUT_MS);
      expect(sync.isCaughtUp).toBe(false);
      answer(1);
      expect(sync.isCaughtUp).toBe(true);
    });

    test('each timeout excuses only one delta without anything new', () => {
      const { sync, answer } = repeated(1);
      answer(1);
      answer(1);
      expect(sync.isCaughtUp).toBe(true);
    });

    test('an empty answer ends the download at once', () => {
      const { sync } = repeated(1);
      sync.received(ANN, nothing('log'), TIMEOUT_MS);
      expect(sync.isCaughtUp).toBe(true);
    });

    test('a member that has got the data elsewhere waits for no further answer', () => {
      const { log, sync, answer } = repeated(1);
      log.value = 9;
      answer(9);
      expect(sync.isCaughtUp).toBe(true);
    });
  });

  test('members and secrets come before everything else', () => {
    const { sync, out } = member({ roll: new Highest(1), log: new Highest(3) }, ['roll']);
    sync.met(ANN);
    out.length = 0;
    sync.received(ANN, have({ roll: 2, log: 5 }), 0);
    expect(out.splice(0)).toEqual([[ANN, want('roll', 1)]]);
    sync.received(ANN, give('roll', Uint8Array.of(2)), 0);
    expect(out).toEqual([[ANN, want('log', 3)]]);
  });

  test('neighbours that claim new members, and do not give them, hold up the messages once at most', () => {
    const { sync, out } = member({ roll: new Highest(1), log: new Highest(3) }, ['roll']);
    for (const peer of [ANN, BOB, CAT]) sync.met(peer);
    out.length = 0;
    for (const peer of [ANN, BOB]) sync.received(peer, have({ roll: 9 }), 0);
    sync.received(CAT, have({ log: 5 }), 0);
    expect(out.splice(0)).toEqual([[ANN, want('roll', 1)]]);
    sync.tick(TIMEOUT_MS);
    expect(out).toEqual([
      [BOB, want('roll', 1)],
      [CAT, want('log', 3)],
    ]);
  });

  test('of many peers that only say what they have, the oldest are forgotten, and neighbours never', () => {
    const { sync } = member({ log: new Highest(3) });
    sync.met(ANN);
    for (let n = 10; n < 1_000; n += 1) sync.received(idOf(n), have({ log: 1 }), 0);
    expect([sync.neighbours.length, sync.neighbours[0], sync.neighbours.at(-1)]).toEqual([17, ANN, idOf(999)]);
  });

  test('a summary that grows without end is forgotten, and we ask instead', () => {
    const log = new Highest(3);
    log.lacks = () => false;
    const { sync, out } = member({ roll: new Highest(1), log }, ['roll']);
    sync.met(ANN);
    for (let n = 0; n < 6; n += 1) sync.received(ANN, have({ log: { [n]: 'x'.repeat(60_000) } }), 0);
    sync.received(ANN, have({ roll: 2 }), 0);
    out.length = 0;
    // New members: what the neighbours have may count now.
    sync.received(ANN, give('roll', Uint8Array.of(2)), 0);
    expect(out).toEqual([[ANN, want('log', 3)]]);
  });

  test('if we missed a message, each neighbour is asked until one has it', () => {
    const { sync, out } = member({ log: new Highest(3) });
    for (const peer of [ANN, BOB, CAT]) sync.met(peer);
    out.length = 0;
    sync.missed(['log'], 0);
    sync.received(ANN, nothing('log'), 0);
    sync.received(BOB, give('log', Uint8Array.of(4)), 0);
    expect(out.map(([to, { type }]) => `${type} ${to.slice(-1)}`)).toEqual(['want 1', 'want 2', 'want 2']);
  });

  test('what a stranger or an unasked neighbour gives is ignored', () => {
    const log = new Highest(3);
    const { sync } = member({ log });
    sync.met(ANN);
    sync.received(ANN, give('log', Uint8Array.of(9)), 0);
    sync.received(BOB, give('log', Uint8Array.of(9)), 0);
    expect(log.value).toBe(3);
  });
});

describe('giving', () => {
  test('a difference leaves in parts, eight at a time', () => {
    const log = new Highest(3);
    log.bytes = new Uint8Array(9.5 * PART_BYTES).fill(7);
    const { sync, out } = member({ log });
    sync.met(ANN);
    out.length = 0;
    sync.received(ANN, want('log', 0), 0);
    expect(out.map(([, message]) => message.type === 'give' && [message.part, message.of])).toEqual(
      Array.from({ length: 8 }, (_, part) => [part, 10]),
    );
    expect(sync.isDelivered).toBe(false);
    for (let i = 0; i < 10; i += 1) sync.delivered(ANN);
    expect([out.length, sync.isDelivered]).toEqual([10, true]);
    const other = member({ log: new Highest(0) });
    other.sync.met(BOB);
    other.sync.received(BOB, have({ log: 3 }), 0);
    for (const [, message] of out) other.sync.received(BOB, message, 0);
    expect(other.sync.isCaughtUp).toBe(true);
  });

  test('a neighbour that asks a thousand times at once gets one difference, and then what it asked for last', () => {
    const { sync, out } = member({ log: new Highest(3) });
    sync.met(ANN);
    out.length = 0;
    for (let i = 0; i < 1_000; i += 1) sync.received(ANN, want('log', 0), 0);
    expect(out).toHaveLength(8);
    sync.delivered(ANN);
    expect(out).toHaveLength(9);
  });

  test('a peer gets nothing that it may not have', () => {
    const { sync, out } = member({ log: new Highest(3) }, [], (peer) => peer !== ANN);
    for (const peer of [ANN, BOB]) sync.met(peer);
    out.length = 0;
    for (const peer of [ANN, BOB]) sync.received(peer, want('log', 0), 0);
    expect(out).toEqual([
      [ANN, nothing('log')],
      [BOB, give('log', Uint8Array.of(3))],
    ]);
  });

  test('a difference over 4 MiB is not given, and the app learns of it', () => {
    const log = new Highest(3);
    log.bytes = new Uint8Array(4 * 2 ** 20 + 1);
    const { sync, out, tooLarge } = member({ log });
    sync.met(ANN);
    sync.received(ANN, want('log', 0), 0);
    expect([out.at(-1), tooLarge]).toEqual([[ANN, nothing('log')], ['log']]);
  });
});

test('a neighbour whose summaries leave out a replica is reported to lack it', () => {
  const { sync, lacking } = member({ log: new Highest(3), doc: new Highest(1) });
  sync.met(ANN);
  expect(sync.lacks(ANN, 'doc')).toBe(false);
  sync.received(ANN, have({ log: 3 }), 0);
  expect([lacking.length, sync.lacks(ANN, 'doc')]).toEqual([1, true]);
});

test('a neighbour that asks for a replica that is not open is told so', () => {
  const { sync, out } = member({ log: new Highest(3) });
  sync.met(ANN);
  sync.received(ANN, want('doc', 1), 0);
  expect(out).toContainEqual([ANN, have({ doc: null })]);
});
