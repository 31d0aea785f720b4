/** Histories with removals that have not seen all entries of an app, also beside members of release 0.12. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { firstOrFurther } from '../../support/nightly.ts';
import { PREVIOUS } from '../../support/version.ts';
import { ROOT } from './expect-to-hold.ts';
import { Pool } from '../pool.ts';

let pool: Pool;
beforeAll(async () => void (pool = await Pool.open(ROOT, undefined, PREVIOUS)));
afterAll(() => pool.close());

test.each(firstOrFurther([600_100_001, 600_100_002, 600_100_005, 641_100_100]))(
  'every promise holds in history %i',
  async (seed) => {
    const { violation, counts } = await pool.run({ seed });
    expect([violation, counts['step.remove']! > 0]).toEqual([undefined, true]);
  },
);

test.each(firstOrFurther([700_187_057, 700_100_001, 700_100_002, 700_100_005, 741_100_011], 2))(
  'members of release 0.12 converge in history %i',
  async (seed) => {
    const { violation, steps } = await pool.run({ seed });
    expect(violation).toBeUndefined();
    expect(steps).toContainEqual(['add', expect.objectContaining({ isEarlier: true })]);
  },
);

test('status$ emits when two pals turn out to be devices of one friend', async () => {
  expect((await pool.run({ seed: 611_170_008 })).violation).toBeUndefined();
});
