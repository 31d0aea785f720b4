import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { MessageLog, type Entry } from '../../../../src/extensions/groups/messages/message-log.ts';
import type { PeerId } from '../../../../src/base/ids.ts';

const ANN = 'a'.repeat(64) as PeerId;
const BOB = 'b'.repeat(64) as PeerId;
const CAT = 'c'.repeat(64) as PeerId;
const MANY = { count: 100_000, bytes: 2 ** 30 };

function entry(author: PeerId, number: number, bytes = 10): Entry {
  return { author, number, at: number, order: number, data: `${number}`, link: '', signed: new Uint8Array(bytes) };
}

function logOf(
  numbers: readonly number[],
  author = ANN,
  countsUpTo: (author: PeerId) => number = () => Infinity,
): MessageLog {
  const log = new MessageLog(countsUpTo);
  for (const number of numbers) log.add(entry(author, number));
  return log;
}

const numbersIn = (log: MessageLog, author = ANN): number[] =>
  log.entries.filter((one) => one.author === author).map(({ number }) => number);

describe('adding', () => {
  test.each<{ name: string; numbers: number[]; summary: number[] }>([
    { name: 'messages in order leave no gap', numbers: [1, 2, 3], summary: [0, 3] },
    { name: 'a message that came too early leaves a gap', numbers: [1, 5], summary: [0, 5, 2, 4] },
    { name: 'a late message splits its gap', numbers: [1, 5, 3], summary: [0, 5, 2, 2, 4, 4] },
    { name: 'a late message closes a gap of one', numbers: [1, 3, 2], summary: [0, 3] },
    { name: 'the number 2^50 costs one gap', numbers: [1, 2 ** 50], summary: [0, 2 ** 50, 2, 2 ** 50 - 1] },
  ])('$name', ({ numbers, summary }) => {
    const log = logOf(numbers);
    expect(log.summary()).toEqual({ [ANN]: summary });
    expect(numbersIn(log)).toEqual([...numbers].sort((a, b) => a - b));
  });

  test.each([0, -1, 1.5, 2 ** 53, NaN])('%d is no number of a message', (number) => {
    expect(logOf([]).add(entry(ANN, number))).toBe(false);
  });

  test('a message counts once, and the first one with its number stays', () => {
    const log = logOf([1]);
    expect(log.add({ ...entry(ANN, 1), data: 'another' })).toBe(false);
    expect(log.get(ANN, 1)?.data).toBe('1');
  });

  test('past 64 gaps the oldest one is given up, and the next message still counts', () => {
    const log = logOf(Array.from({ length: 66 }, (_, i) => 2 * i + 2));
    expect(log.summary()[ANN]?.slice(0, 4)).toEqual([3, 132, 5, 5]);
    expect(log.add(entry(ANN, 1))).toBe(false);
    expect(log.add(entry(ANN, 133))).toBe(true);
  });

  test('messages of strangers, and those behind the last one that counts, are refused', () => {
    const log = logOf([1, 2, 3], ANN, (author) => (author === ANN ? 2 : 0));
    expect(numbersIn(log)).toEqual([1, 2]);
    expect(log.add(entry(BOB, 1))).toBe(false);
  });
});

describe('making room', () => {
  test('a flood of 20,000 messages pushes out only messages of its author', () => {
    const log = new MessageLog(() => Infinity);
    for (let i = 1; i <= 300; i += 1) log.add(entry(ANN, i));
    for (let i = 1; i <= 20_000; i += 1) {
      log.add(entry(BOB, i));
      log.prune(1_000, MANY.bytes);
    }
    expect([numbersIn(log, ANN).length, numbersIn(log, BOB).length]).toEqual([300, 700]);
    expect(log.summary()).toEqual({ [ANN]: [0, 300], [BOB]: [19_300, 20_000] });
  });

  test('the author of the most bytes pays for bytes, even with the fewest messages', () => {
    const log = logOf([1, 2, 3]);
    log.add(entry(BOB, 1, 1_000));
    expect(log.prune(MANY.count, 500).map(({ author }) => author)).toEqual([BOB]);
    expect(log.bytes).toBe(30);
  });

  test('all devices of a person have one share', () => {
    const log = logOf([1, 2, 3]);
    for (const device of [BOB, CAT]) for (const number of [1, 2]) log.add(entry(device, number));
    const dropped = log.prune(6, MANY.bytes, (author) => (author === CAT ? BOB : author));
    expect(dropped.map(({ author }) => author)).toEqual([BOB]);
  });

  test('dropped messages do not come back, also after a restart', () => {
    const log = logOf([1, 2, 3, 4]);
    log.prune(2, MANY.bytes);
    expect(log.add(entry(ANN, 1))).toBe(false);
    const restarted = new MessageLog(() => Infinity);
    restarted.restoreFloor(ANN, 2);
    restarted.add(entry(ANN, 4));
    expect(restarted.summary()).toEqual({ [ANN]: [2, 4, 3, 3] });
  });
});

test('messages that no longer count go, and can come back when they count again', () => {
  let last = Infinity;
  const log = logOf([1, 2, 4, 5], ANN, () => last);
  last = 3;
  expect(log.recount().map(({ number }) => number)).toEqual([4, 5]);
  expect(log.summary()).toEqual({ [ANN]: [0, 3, 3, 3] });
  expect(log.lacks({ [ANN]: [0, 5, 3, 3] })).toBe(false);
  last = Infinity;
  expect(log.lacks({ [ANN]: [0, 5, 3, 3] })).toBe(true);
  expect(log.add(entry(ANN, 4))).toBe(true);
});

describe('differences', () => {
  test.each<{ name: string; ours: number[]; theirs: unknown; lacks: boolean }>([
    { name: 'they have a newer message', ours: [1], theirs: { [ANN]: [0, 2] }, lacks: true },
    { name: 'they have the same', ours: [1, 2], theirs: { [ANN]: [0, 2] }, lacks: false },
    { name: 'they can fill a gap', ours: [1, 3], theirs: { [ANN]: [0, 2] }, lacks: true },
    { name: 'they have the same gap', ours: [1, 3], theirs: { [ANN]: [0, 3, 2, 2] }, lacks: false },
    { name: 'they can fill half of a gap', ours: [1, 5], theirs: { [ANN]: [0, 5, 2, 3] }, lacks: true },
    { name: 'they dropped it', ours: [1, 3], theirs: { [ANN]: [2, 3] }, lacks: false },
    { name: 'they know another author', ours: [1], theirs: { [BOB]: [0, 1] }, lacks: true },
    { name: 'they claim an empty log', ours: [], theirs: { [BOB]: [7, 7] }, lacks: false },
    { name: 'they send garbage', ours: [1], theirs: { [ANN]: [0, 1.5], [BOB]: 'x', other: [0, 5] }, lacks: false },
    { name: 'they send nothing', ours: [1], theirs: null, lacks: false },
  ])('$name: $lacks', ({ ours, theirs, lacks }) => {
    expect(logOf(ours).lacks(theirs)).toBe(lacks);
  });

  test('the difference has the oldest first, and at least one message however large it is', () => {
    const log = logOf([1, 2, 3, 4]);
    expect(log.missing({ [ANN]: [0, 1] }, 20).map(({ number }) => number)).toEqual([2, 3]);
    expect(log.missing({}, 1).map(({ number }) => number)).toEqual([1]);
    expect(log.missing({ [ANN]: [0, 4] }, 100)).toEqual([]);
  });
});

const numbers = fc.array(fc.integer({ min: 1, max: 40 }), { maxLength: 40 });
const hostile = fc.dictionary(
  fc.constantFrom(ANN, BOB, 'x'),
  fc.oneof(fc.array(fc.oneof(fc.nat(50), fc.constant(2 ** 50), fc.double()), { maxLength: 9 }), fc.anything()),
);

describe('whatever the logs', () => {
  test('two members who exchange differences end up with the same messages, and then lack nothing', async () => {
    await fc.assert(
      fc.property(numbers, numbers, (a, b) => {
        const [ann, bob] = [logOf(a), logOf(b)];
        for (const [from, to] of [
          [ann, bob],
          [bob, ann],
        ] as const) {
          const isLacking = to.lacks(from.summary());
          const missing = from.missing(to.summary(), MANY.bytes);
          if (isLacking !== missing.length > 0) return false;
          for (const one of missing) to.add(one);
        }
        return (
          !ann.lacks(bob.summary()) && !bob.lacks(ann.summary()) && String(numbersIn(ann)) === String(numbersIn(bob))
        );
      }),
    );
  });

  test('a hostile summary never gets more than the messages that are here, each once', async () => {
    await fc.assert(
      fc.property(numbers, hostile, (ours, theirs) => {
        const log = logOf(ours);
        log.lacks(theirs);
        const given = log.missing(theirs, MANY.bytes);
        return new Set(given).size === given.length && given.length <= log.count;
      }),
    );
  });
});

test('a gap among messages that a member has pruned is missing from what that member once had', () => {
  const author = 'a'.repeat(64) as Entry['author'];
  const log = new MessageLog(() => Infinity);
  log.add({ author, number: 3, at: 0, order: 3, data: null, link: '', signed: new Uint8Array(1) });
  expect([log.lacks({ [author]: [2, 3] }), log.lacks({ [author]: [2, 3] }, true)]).toEqual([false, true]);
});

test('a person loses the oldest message of all their devices, also from the one that wrote less', () => {
  const [laptop, phone] = ['a', 'b'].map((digit) => digit.repeat(64)) as [Entry['author'], Entry['author']];
  const log = new MessageLog(() => Infinity);
  const message = { at: 0, data: null, link: '', signed: new Uint8Array(1) };
  log.add({ ...message, author: phone, number: 1, order: 1 });
  for (const number of [1, 2]) log.add({ ...message, author: laptop, number, order: number + 1 });
  expect(log.prune(2, Infinity, () => laptop).map(({ author }) => author)).toEqual([phone]);
});
