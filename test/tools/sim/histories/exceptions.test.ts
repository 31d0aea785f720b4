import { expect, test } from '@jest/globals';
import { run } from './expect-to-hold.ts';
import { FIRST_EXCEPTION_SEED } from './visits/seeds.ts';

test.each([0, 1, 2, 3])('exceptions inside events lose and leak nothing: history %i', async (at) => {
  const { violation, counts } = await run({ seed: FIRST_EXCEPTION_SEED + at });
  expect(violation).toBeUndefined();
  expect(counts['due.exception']).toBeGreaterThan(0);
});
