import { expect, test } from '@jest/globals';
import { FreeRiderDetector } from '../../../src/runtime/exchange/free-rider-detector.ts';

const MINUTE_MS = 60_000;

/** Looks at a node whose neighbours brought this much of `heard` rumors. Those in `pals` are pals. */
function lookAt(
  silence: FreeRiderDetector<string>,
  minute: number,
  heard: number,
  brought: Readonly<Record<string, number>>,
  pals = '',
): readonly string[] {
  return silence.find(minute * MINUTE_MS, heard, () =>
    Object.entries(brought).map(([neighbour, count]) => ({
      neighbour,
      brought: count,
      isPal: pals.includes(neighbour),
    })),
  );
}

test.each([
  ['all, the oldest first', 16, { a: 16, b: 2, c: 1, d: 0 }, '', ['c', 'd']],
  ['none, as long as three bring something', 16, { a: 16, b: 2, c: 2, d: 0 }, '', []],
  ['none, after too few rumors', 15, { a: 15, b: 0, c: 0 }, '', []],
  ['no pal', 16, { a: 16, b: 0, c: 0 }, 'b', ['c']],
])('of silent neighbours, we name %s', (_what, heard, brought, pals, expected) => {
  const silence = new FreeRiderDetector<string>();
  const before = Object.fromEntries(Object.keys(brought).map((name) => [name, 0]));
  expect(lookAt(silence, 0, 0, before, pals)).toEqual([]);
  expect(lookAt(silence, 1, heard, brought, pals)).toEqual(expected);
});

// test/rules.md#silent
test('we name them once a minute, and judge a newcomer only by what came after it', () => {
  const silence = new FreeRiderDetector<string>();
  lookAt(silence, 0, 0, { a: 0, b: 0, c: 0 });
  expect(lookAt(silence, 1, 16, { a: 16, b: 0, c: 0 })).toEqual(['b', 'c']);
  expect(lookAt(silence, 1.5, 32, { a: 32, c: 0, d: 0 })).toEqual([]);
  expect(lookAt(silence, 2, 32, { a: 32, c: 0, d: 0 })).toEqual(['c']);
  expect(lookAt(silence, 3, 47, { a: 47, d: 0 })).toEqual([]);
  expect(lookAt(silence, 4, 48, { a: 48, d: 0 })).toEqual(['d']);
});

test('a neighbour that speaks again keeps its slot', () => {
  const silence = new FreeRiderDetector<string>();
  lookAt(silence, 0, 0, { a: 0, b: 0 });
  expect(lookAt(silence, 1, 16, { a: 16, b: 0 })).toEqual(['b']);
  expect(lookAt(silence, 2, 32, { a: 32, b: 2 })).toEqual([]);
});
