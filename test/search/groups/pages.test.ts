import { expect, test } from '@jest/globals';
import { run } from './expect-to-hold.ts';
import { FIRST_PAGE_SEED, PAGED } from './forms.ts';

const SEEDS = [0, 1, 2, 3, 4, 5].map((n) => FIRST_PAGE_SEED + n);

test('every promise holds in histories whose newcomers take whole pages', async () => {
  let pages = 0;
  for (const seed of SEEDS) {
    const { violation, counts } = await run({ seed });
    expect([seed, violation]).toEqual([seed, undefined]);
    pages += counts[PAGED] ?? 0;
  }
  expect(pages).toBeGreaterThan(0);
});
