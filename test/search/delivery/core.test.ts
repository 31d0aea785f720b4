import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { firstOrFurther } from '../../support/nightly.ts';
import { drawCore } from './draw-core.ts';
import { printed } from './history.ts';
import { openSearch, runOrShrink, type SearchPool } from './search-pool.ts';
import { faultsOf, STORIES } from './sweep.ts';

const SEEDS = Array.from({ length: 100 }, (_, at) => at + 1);

let pool: SearchPool;
beforeAll(async () => {
  pool = await openSearch(fileURLToPath(new URL('../../../', import.meta.url)));
});
afterAll(() => pool.close());

test.each(firstOrFurther(SEEDS, 25))(
  'history %i of the core keeps every promise, and prints no false alarm',
  async (seed) => {
    const { violation, falseAlarms } = await runOrShrink(pool, drawCore(seed));
    expect([violation, falseAlarms]).toEqual([undefined, []]);
  },
);

test('a call that is repeated after a failed write has the readers of its repetition', async () => {
  const steps = [{ do: 'farewell', by: 'Cat', change: 'tell', andBack: true, failWrite: 5 }] as const;
  const { violation } = await runOrShrink(pool, { seed: 914_177, settings: { core: true, noOutbox: true }, steps });
  expect(violation).toBeUndefined();
});

test.each(Object.entries(STORIES))(
  'every promise holds at each failed read, and at each failed write and each kill, if %s',
  async (_, story) => {
    const { diskCounts, duties } = await runOrShrink(pool, story);
    const histories = faultsOf(story, diskCounts);
    const failures: string[] = [];
    for (const history of histories) {
      const { violation, features } = await pool.run(history);
      const failure = features.includes('faultStruck') ? violation?.text : 'The fault has not struck.';
      if (failure !== undefined) failures.push(`${failure}\n${printed(history)}`);
    }
    expect(failures).toEqual([]);
    expect(Math.min(histories.length, duties['kept'] ?? 0)).toBeGreaterThan(0);
  },
);
