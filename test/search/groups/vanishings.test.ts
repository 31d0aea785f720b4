/** Histories in which phones vanish for good, and months pass. */
import { expect, test } from '@jest/globals';
import { firstOrFurther } from '../../support/nightly.ts';
import { run } from './expect-to-hold.ts';

test.each(firstOrFurther([5, 7, 14, 25, 2_235, 2_249, 2_266, 2_559, 2_943]).map((n) => 300_000_000 + n))(
  'confirmed calls stay in history %i',
  async (seed) => {
    const { violation, counts } = await run({ seed });
    expect([violation, counts['audit.devices']! > 0]).toEqual([undefined, true]);
  },
);

test('a demotion at a slow relay, a leave with only copies and a rotation at a full relay lose nothing', async () => {
  const { violation, counts } = await run({ seed: 390_000_000 });
  expect([violation, counts['step.setRole'], counts['step.auditLeaver'], counts['step.remove']]).toEqual([
    undefined,
    1,
    1,
    1,
  ]);
});
