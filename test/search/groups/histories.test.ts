/** A fixed list of histories holds, uses the whole API, and suffers every fault. */
import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { firstOrFurther, hasFurtherRows } from '../../support/nightly.ts';
import { ROOT, run } from './expect-to-hold.ts';
import { FIRST_V3_SEED } from './steps/roles.ts';
import type { Result } from './worker.ts';

/** The seeds in this order. One of five has groups of protocol v3. */
const seedAt = (i: number): number => (i % 5 === 4 ? FIRST_V3_SEED + (i - 4) / 5 : i + 1 - Math.floor(i / 5));
/** With a keeper for anybody, and links that wait or are personal. */
const WEB_APP_SEEDS = [800_000_004, 800_100_001, 800_100_009, 400_000_001];
const PLAIN_SEEDS = Array.from({ length: 45 }, (_, i) => seedAt(i));
/** `node scripts/histories.js` runs more. */
const SEEDS = [...firstOrFurther(PLAIN_SEEDS, 5), ...firstOrFurther(WEB_APP_SEEDS)];
/** How many seeds the two lists have together, in any run. */
const LISTED = PLAIN_SEEDS.length + WEB_APP_SEEDS.length;

/** Public members that no history uses, and why. */
const EXCUSED: Readonly<Record<string, string>> = {
  'node.nearby$':
    'It needs multicast DNS, which the simulated network lacks. test/network/nearby has its own simulation.',
  'file.file': 'A copy of a field of the attachment.',
  'file.key': 'A copy of a field of the attachment.',
  ...Object.fromEntries(
    ['items', 'items$', 'replies', 'replies$', 'ended$', 'withdraw', 'reply', 'remove'].map((name) => [
      `app.${name}`,
      'The histories in `search` have an app with items.',
    ]),
  ),
};

/** A search may run 147 histories, of several seconds each on a shared core. */
const TIMEOUT_MS = 1_200_000;

const results: Result[] = [];
const further: Result[] = [];
beforeAll(async () => {
  for (const seed of SEEDS) results.push(await run({ seed }));
}, TIMEOUT_MS);

const drawn = (name: string): boolean => [...results, ...further].some(({ counts }) => name in counts);

/** The names that no history draws. A rare one may need more seeds, and any change of the sources changes which. */
async function neverDrawn(names: readonly string[]): Promise<readonly string[]> {
  while (!names.every(drawn) && further.length < 3 * LISTED)
    further.push(await run({ seed: seedAt(LISTED + further.length) }));
  return names.filter((name) => !drawn(name));
}

test('every promise holds in every history', () => {
  const broken = results.flatMap(({ seed, violation }) =>
    violation === undefined ? [] : { ...violation, shrink: `node scripts/histories.js --seeds ${seed} --shrink` },
  );
  expect(broken).toEqual([]);
  expect(Math.min(...results.map(({ steps }) => steps.length))).toBeGreaterThanOrEqual(50);
});

if (hasFurtherRows())
  describe('in many histories', () => {
    beforeAll(async () => {
      // Histories with vanishing devices, starts without keepers and close calls, which may have fewer than 50 steps.
      for (const seed of [300_000_025, 351_137_021, 390_000_000]) further.push(await run({ seed }));
    }, TIMEOUT_MS);

    test(
      'each public member of a node, its user, its pals, a group, a file and an app is drawn, or excused',
      async () => {
        const members = new Set(results.flatMap((result) => result.members));
        expect([...members].filter((name) => !name.includes('.')).sort()).toEqual([
          'app',
          'file',
          'group',
          'me',
          'node',
          'pals',
        ]);
        expect(await neverDrawn([...members].filter((name) => name.includes('.') && !(name in EXCUSED)))).toEqual([]);
        expect(Object.keys(EXCUSED).filter(drawn)).toEqual([]);
      },
      TIMEOUT_MS,
    );

    test(
      'each kind of step and each fault is drawn',
      async () => {
        expect(await neverDrawn(results[0]!.kinds)).toEqual([]);
      },
      TIMEOUT_MS,
    );
  });

test('a seed gives the same trace whatever ran before it, and so do its steps', async () => {
  const { seed, steps, trace } = results[0]!;
  expect(await run({ seed })).toMatchObject({ steps, trace });
  expect(await run({ seed, steps })).toMatchObject({ steps, trace });
  expect(new Set(results.map((result) => result.trace)).size).toBe(SEEDS.length);
});

test('test/chaos/README.md lists each checker with its promise', () => {
  const page = readFileSync(`${ROOT}test/chaos/README.md`, 'utf8');
  const rows = Object.entries(results[0]!.checkers).map(([name, promise]) => `| \`${name}\` | ${promise} |`);
  expect(rows.filter((row) => !page.includes(row))).toEqual([]);
});
