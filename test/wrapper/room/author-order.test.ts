import { expect, test } from '@jest/globals';
import { AuthorOrder, MAX_AUTHORS, type AuthorPlace } from '../../../src/wrapper/room/author-order.ts';
import { MAX_PAUSE_MS, nonceOf, placeIn } from '../../../src/wrapper/room/event-place.ts';

const NOW_MS = 10_000_000;
const place = (count: number, salt: string, isSigned = false): AuthorPlace => ({
  author: 'ann',
  count,
  salt,
  isSigned,
  pauseMs: 0,
});

test.each<[string, AuthorPlace, youngerMs: number, isComplete: boolean, isSuperseded: boolean]>([
  ['a later event', place(6, 'b'), 0, true, false],
  ['the genuine event behind a forged one of the same count', place(5, 'b'), 0, true, false],
  ['an earlier event that a stalled link has held', place(4, 'b'), 60_000, true, true],
  ['an event a minute after a forged count', place(4, 'b'), 60_001, true, false],
  ['an earlier signed event of any age', place(4, 'b', true), 3_600_000, true, true],
  ['an earlier event whose age a node of 0.12 has reset', place(4, 'b'), 600_000, false, true],
  ["an event of the author's former start", place(9, 'a'), 30_000, true, true],
  ['an event of an unknown earlier start', place(3, 'z'), 2_000, true, true],
  ['an event of a restored author', place(3, 'z', true), 2_001, true, false],
  ["the first event of the author's next start", place(6, 'c'), 0, true, false],
])('%s is judged by its count, its salt and its age', (_, given, youngerMs, isComplete, isSuperseded) => {
  const order = new AuthorOrder([]);
  order.advance(place(2, 'a'), { atMs: 0, isComplete: true });
  order.advance(place(5, 'b'), { atMs: 0, isComplete: true });
  expect(order.isSuperseded(given, { atMs: youngerMs, isComplete }, NOW_MS)).toBe(isSuperseded);
});

test('a clock that is set back does not silence a restored author', () => {
  const order = new AuthorOrder([['ann', { count: 5, salt: 'a', bornMs: NOW_MS + 3_600_000 }]]);
  expect(order.isSuperseded(place(3, 'b'), { atMs: NOW_MS, isComplete: true }, NOW_MS)).toBe(false);
});

test('the author who has been silent longest makes room', () => {
  const saved = Array.from(
    { length: MAX_AUTHORS },
    (_, at) => [`${at}`, { count: 1, salt: 'a', bornMs: -at }] as const,
  );
  const order = new AuthorOrder(saved);
  const birth = { atMs: 1, isComplete: true };
  expect(order.advance({ ...place(2, 'a'), author: `${MAX_AUTHORS - 1}` }, birth).evicted).toBeUndefined();
  expect(order.advance(place(1, 'a'), birth).evicted).toBe(`${MAX_AUTHORS - 2}`);
});

test.each([
  [-5, 0],
  [1, 2_500],
  [Infinity, MAX_PAUSE_MS],
])('a nonce has a pause of %d ms as %d', (given, pauseMs) => {
  const fields = { stream: '0123456789', salt: 'abcdef', count: 2 ** 32 - 1 };
  expect(placeIn(Uint8Array.of(0x82, 0x50, ...nonceOf({ ...fields, pauseMs: given })))).toEqual({ ...fields, pauseMs });
});

test('another nonce, or a payload that ends early, has no place', () => {
  const body = Uint8Array.of(0x82, 0x50, ...nonceOf({ stream: '0123456789', salt: 'abcdef', count: 1, pauseMs: 0 }));
  expect([placeIn(body.with(4, 0)), placeIn(body.subarray(0, 17))]).toEqual([undefined, undefined]);
});
