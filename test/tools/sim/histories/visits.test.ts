import { expect, test } from '@jest/globals';
import { run } from './expect-to-hold.ts';
import { FIRST_VISIT_SEED } from './visits/history.ts';

// Two of each theme.
test.each([...Array(20).keys()])('friends who rarely meet get what is due in history %i', async (offset) => {
  const { violation, counts } = await run({ seed: FIRST_VISIT_SEED + offset });
  expect(violation).toBeUndefined();
  expect(Object.keys(counts).some((name) => name.startsWith('due.'))).toBe(true);
});
