import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { draw } from './draw.ts';
import type { History } from './history.ts';
import { PAST_FAULTS } from './past-faults.ts';
import { openSearch, runOrShrink, type SearchPool } from './search-pool.ts';
import { Summary } from './summary.ts';
import type { Result } from './worker.ts';

const SEEDS = Array.from({ length: 60 }, (_, at) => at + 1);

let pool: SearchPool;
beforeAll(async () => {
  pool = await openSearch(fileURLToPath(new URL('../../../', import.meta.url)));
});
afterAll(() => pool.close());

const expectToHold = (history: History): Promise<Result> => runOrShrink(pool, history);

const summary = new Summary();
test.each(SEEDS)('history %i keeps every promise', async (seed) => summary.add(await expectToHold(draw(seed))));

test('in the plain ones of those histories, no known fault leaves a duty unmet while nobody is told', () => {
  expect(summary.plainFaults).toEqual([]);
});

test.each(Object.entries(PAST_FAULTS))('%s', async (_, history) => {
  const { features } = await expectToHold(history);
  expect(features).toEqual(
    expect.arrayContaining(history.steps.filter(({ fullDisk }) => !fullDisk).map((step) => step.do)),
  );
});

test('a small bound has a gauge, and leaves no trace in the next history', async () => {
  const usual = { seed: 1, settings: {}, steps: [{ do: 'say', by: 'Ann', count: 70 }], isLogged: true } as const;
  const { lines } = await pool.run(usual);
  const { features } = await pool.run({ ...usual, settings: { MAX_RUMORS: 64, MAX_ROUTE_BYTES: 12_000 } });
  expect(features).toEqual(['MAX_RUMORS', 'say', 'count']);
  expect((await pool.run(usual)).lines).toEqual(lines);
});

test.each<[string, History['settings'], History['steps']]>([
  [
    'ending-lost',
    {},
    [
      { do: 'post', by: 'Ann' },
      { do: 'meet', by: 'Ann' },
      { do: 'visit', by: 'Cat' },
      { do: 'withdraw', by: 'Ann' },
      { do: 'link', by: 'Bob' },
      { do: 'lose', by: 'Bob' },
    ],
  ],
  [
    'reply-not-kept',
    { furnished: true, backedUp: true, MAX_ROUTE_BYTES: 12_288 },
    [
      { do: 'reply', by: 'Cat', count: 5, bytes: 7_000 },
      { do: 'visit', by: 'Bob' },
      { do: 'restore', by: 'Ann' },
    ],
  ],
  [
    'backlog-evicted',
    { apart: true, MAX_KNOWN_PEERS: 2 },
    [
      { do: 'link', by: 'Cat' },
      { do: 'say', by: 'Cat', stays: true },
      { do: 'say', by: 'Bob' },
    ],
  ],
  ['echo-evicted', { targets: true, MAX_PENDING_ECHOES: 1 }, [{ do: 'say', by: 'Ann', count: 2 }]],
])('a run counts the excuse %s', async (name, settings, steps) => {
  expect((await expectToHold({ seed: 1, settings, steps })).duties).toHaveProperty(name);
});
