import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { drawOutbox } from './draw-outbox.ts';
import { printed } from './history.ts';
import { openSearch, runOrShrink, type SearchPool } from './search-pool.ts';
import { faultsOf, OUTBOX_STORIES } from './sweep.ts';

const SEEDS = Array.from({ length: 25 }, (_, at) => at + 1);

let pool: SearchPool;
beforeAll(async () => {
  pool = await openSearch(fileURLToPath(new URL('../../../', import.meta.url)));
});
afterAll(() => pool.close());

test.each(SEEDS)('history %i over outboxes keeps every promise', async (seed) => {
  expect((await runOrShrink(pool, drawOutbox(seed))).violation).toBeUndefined();
});

test.each(Object.entries(OUTBOX_STORIES))(
  'every promise holds at each fault of a disk, also of the relay, if %s',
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
    expect(Math.min(diskCounts.writes.Relay ?? 0, duties['kept'] ?? 0)).toBeGreaterThan(0);
  },
);
