import { readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { expect, test } from '@jest/globals';
import { DEFAULT_NODE_LIMITS } from '../../../src/base/limits.ts';
import { draw, isPlain } from './draw.ts';
import { parsed, printed, type History } from './history.ts';
import { isSilentLoss } from './model/excuse-classes.ts';
import { EXCUSES } from './model/excuses.ts';
import { LAPSE_EXCUSES } from './model/lapses.ts';
import type { Outcome } from './run.ts';
import { shrink } from './shrink.ts';
import { BOUNDS } from './tables/bounds.ts';
import { FEATURES, UNUSUAL } from './tables/features.ts';
import { GOSSIP_PATH, UNDRAWN_BOUNDS } from './tables/undrawn-bounds.ts';

const DOCS = new URL('../../../docs/', import.meta.url);
const MANUAL = [...readdirSync(DOCS, { recursive: true, encoding: 'utf8' }), '../SECURITY.md']
  .filter((page) => page.endsWith('.md'))
  .map((page) => readFileSync(new URL(page, DOCS), 'utf8').replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1'));
/** The members of the status and of items are described in their docstrings. */
const API_REFERENCE = ['src/node/handles/running-app.ts', 'src/node/status/status-stream.ts'].map((file) =>
  readFileSync(new URL(`../${file}`, DOCS), 'utf8').replaceAll(/\n +\* /g, ' '),
);

test('the manual has the sentence that each excuse quotes', () => {
  const quotes = Object.values({ ...EXCUSES, ...LAPSE_EXCUSES }).map(({ manual }) => manual);
  expect(quotes.filter((quote) => ![...MANUAL, ...API_REFERENCE].some((page) => page.includes(quote)))).toEqual([]);
});

test('a limit or a fault requires its report, or quotes a row of the silent losses', () => {
  const rows = readdirSync(DOCS, { recursive: true, encoding: 'utf8' })
    .filter((page) => page.endsWith('known-issues.md'))
    .flatMap((page) => readFileSync(new URL(page, DOCS), 'utf8').split(/^#+ /m))
    .filter((section) => section.startsWith('Silent'))
    .join();
  const silent = Object.entries({ ...EXCUSES, ...LAPSE_EXCUSES }).filter(([, excuse]) => isSilentLoss(excuse));
  expect(silent.filter(([, { manual }]) => !rows.includes(manual)).map(([name]) => name)).toEqual([]);
});

const ALL_EXCUSES = Object.entries({ ...EXCUSES, ...LAPSE_EXCUSES });

test('the number of faults among the excuses only falls', () => {
  // Lower it when you mend one. A new one needs an old one mended.
  expect(ALL_EXCUSES.filter(([, excuse]) => excuse.class === 'fault')).toHaveLength(6);
});

test("no excuse of the core is a fault, and each quotes a cell of the core's guarantees or of their exceptions", () => {
  const cells = ['concepts/guarantees.md', 'reference/delivery.md']
    .flatMap((page) => readFileSync(new URL(page, DOCS), 'utf8').match(/^\|.*/gm) ?? [])
    .flatMap((row) => row.split('|'));
  const wrong = ALL_EXCUSES.filter(
    ([, { isCore, manual, class: kind }]) =>
      isCore && (kind === 'fault' || !cells.some((cell) => cell.includes(manual))),
  );
  expect(wrong.map(([name]) => name)).toEqual([]);
});

test('a third of the seeds have neither a small bound nor a rare fault', () => {
  const isUsual = (history: History): boolean =>
    UNUSUAL.every((name) => !new RegExp(`\\b${name}\\b`).test(printed(history)));
  const seeds = Array.from({ length: 90 }, (_, seed) => seed).filter(isPlain);
  expect(seeds.filter((seed) => isUsual(draw(seed)))).toHaveLength(30);
});

test('the generator draws every row of every table', () => {
  const drawn = Array.from({ length: 300 }, (_, seed) => draw(seed)).flatMap(({ settings, steps }) => [
    ...Object.keys(settings),
    ...steps.flatMap((step) => [step.do, ...Object.keys(step)]),
  ]);
  expect(FEATURES.filter((name) => !drawn.includes(name))).toEqual([]);
});

test('each bound on the way of a message is drawn, or has a reason why not', () => {
  const sources = new URL('../../../src/', import.meta.url);
  const declaration =
    /^(?:export )?const (MAX_\w+|\w+_SHARE|\w+_LIFE_MS|\w*RETENTION_\w+|\w+_MS(?=.*\d \* (?:DAY_MS|86_400|24 \*)))\b/gm;
  const constants = readdirSync(sources, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts') && GOSSIP_PATH.test(file.replaceAll('\\', '/')))
    .flatMap((file) =>
      Array.from(
        readFileSync(new URL(file, sources), 'utf8').matchAll(declaration),
        ([, name]) => `${basename(file, '.ts')} ${name}`,
      ),
    );
  const options = Object.keys(DEFAULT_NODE_LIMITS).flatMap((name) => (name.startsWith('max') ? `limits ${name}` : []));
  const drawn = Object.entries(BOUNDS).map(([name, { gauge, home = gauge[0], constant = name }]) =>
    name in DEFAULT_NODE_LIMITS ? `limits ${name}` : `${basename(home, '.ts')} ${constant}`,
  );
  const undrawn = Object.values(UNDRAWN_BOUNDS)
    .flat()
    .map((line) => line.split(' '))
    .flatMap(([file, ...names]) => names.map((name) => `${file} ${name}`));
  expect([...constants, ...options].filter((bound) => !drawn.includes(bound)).sort()).toEqual(undrawn.sort());
});

test('a printed history can be read again', () => {
  expect(parsed(printed(draw(7)))).toEqual(draw(7));
});

async function shrunk(failing: History, fails: (history: History) => boolean): Promise<History> {
  async function run(history: History): Promise<Outcome> {
    const violation = { promise: fails(history) ? 'order' : 'once', text: '' } as const;
    return {
      history,
      violation,
      stepsTaken: history.steps.length,
      features: [],
      cells: [],
      duties: {},
      falseAlarms: [],
      diskCounts: { reads: {}, writes: {} },
      lines: [],
    };
  }
  return (await shrink(await run(failing), run)).history;
}

const BURST = { do: 'say', by: 'Cat', count: 99 } as const;
const hasBurst = ({ steps }: History): boolean => steps.some(({ count }) => count === BURST.count);

test.each([7, 8])('a shrink of seed %i leaves only the steps, fields and settings that fail', async (seed) => {
  const { settings, steps } = draw(seed);
  const failing = { seed, settings: { ...settings, hops: 9 }, steps: steps.with(3, { ...BURST, killed: true }) };
  const least = await shrunk(failing, (history) => history.settings.hops === 9 && hasBurst(history));
  expect(least).toEqual({ seed, settings: { hops: 9 }, steps: [BURST] });
});

test('a shrink drops two steps that undo each other', async () => {
  const block = { do: 'block', by: 'Bob' } as const;
  const failing = { seed: 7, settings: {}, steps: [block, BURST, block] };
  const { steps } = await shrunk(failing, (history) => hasBurst(history) && history.steps.length !== 2);
  expect(steps).toEqual([BURST]);
});

test('a shrink drops the steps that only shift random choices', async () => {
  const failing = { ...draw(7), steps: [...draw(7).steps, BURST] };
  const isUnlucky = ({ seed, steps }: History): boolean => seed === 2 || steps.length === failing.steps.length;
  const least = await shrunk(failing, (history) => hasBurst(history) && isUnlucky(history));
  expect(least).toEqual({ seed: 2, settings: {}, steps: [BURST] });
});
