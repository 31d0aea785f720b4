import { expect, test } from '@jest/globals';
import { FIRST_HANDLERS_SEED, FIRST_OPERATOR_SEED } from './apps.ts';
import { run } from './expect-to-hold.ts';

const SEEDS = [1, 2, 3, 4, 5, 6].map((n) => FIRST_OPERATOR_SEED + n);

test.each(SEEDS)('with operators and `accept`, every promise holds in history %i', async (seed) => {
  expect((await run({ seed })).violation).toBeUndefined();
});

test.each([9, 19, 29, 39])('with a handler object that waits, every promise holds in history %i', async (offset) => {
  expect((await run({ seed: FIRST_HANDLERS_SEED + offset })).violation).toBeUndefined();
});
