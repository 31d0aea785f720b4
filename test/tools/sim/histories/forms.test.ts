import { expect, test } from '@jest/globals';
import { run } from './expect-to-hold.ts';
import { FIRST_FORM_SEED, formOf } from './forms.ts';

const SEEDS = [0, 3, 7, 9, 10, 13, 17, 19].map((n) => FIRST_FORM_SEED + 100_020 + n);

test.each(SEEDS.map((seed) => [formOf(seed), seed] as const))(
  'with %s, every promise holds in history %i',
  async (_, seed) => {
    const { violation, counts } = await run({ seed });
    expect(violation).toBeUndefined();
    expect(Object.keys(counts)).toContain('app.saved');
  },
);
