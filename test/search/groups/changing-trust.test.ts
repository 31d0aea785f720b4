import { expect, test } from '@jest/globals';
import { FIRST_TRUST_SEED } from './apps.ts';
import { run } from './expect-to-hold.ts';

// In each, a friend once got a tip from the time when it was barred, or a handler one from a blocked neighbour.
test.each([2, 9, 10, 12, 24, 29, 31, 47, 69])('withheld tips stay withheld in history %i', async (offset) => {
  expect((await run({ seed: FIRST_TRUST_SEED + offset })).violation).toBeUndefined();
});
