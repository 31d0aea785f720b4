/** Histories in which people come by personal links. */
import { expect, test } from '@jest/globals';
import { firstOrFurther } from '../../support/nightly.ts';
import { run } from './expect-to-hold.ts';
import { FIRST_NEW_OWNER_SEED } from './personal-links.ts';

test.each(firstOrFurther([1, 2, 3, 4, 5, 30]).map((n) => 400_000_000 + n))(
  'every promise holds in history %i',
  async (seed) => {
    const { violation, counts } = await run({ seed });
    expect([violation, counts['step.openLink']! > 0]).toEqual([undefined, true]);
  },
);

test('links open after takeovers and handovers', async () => {
  const drawn = new Set<string>();
  for (const offset of [1, 2, 3]) {
    const { violation, counts } = await run({ seed: FIRST_NEW_OWNER_SEED + offset });
    expect(violation).toBeUndefined();
    for (const name of Object.keys(counts)) drawn.add(name);
  }
  expect([...drawn]).toEqual(
    expect.arrayContaining(['step.takeOver', 'step.handOver', 'step.remove', 'step.openLink']),
  );
});
