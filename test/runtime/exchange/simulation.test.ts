/** Networks of exchanges under faults: every rumor reaches every node within its hops, and reaches it once. */
import { expect, test } from '@jest/globals';
import { simulate, type Scenario } from './support/simulate.ts';

const SEED = process.env['SEED'] ?? '1';

const EVERYTHING = {
  nodes: 24,
  degree: 5,
  rumors: 150,
  hops: 5,
  faultsMs: 4_000,
  cuts: 100,
  kills: 30,
  stalls: 0.02,
  oneWay: 0.3,
  slowApp: 0.1,
  slowGivers: 0.05,
  fullDisks: 20,
  delayed: 0.2,
};

const scenarios: readonly (readonly [name: string, scenario: Omit<Scenario, 'seed'>])[] = [
  ['no faults', { nodes: 30, degree: 5, rumors: 150, hops: 15, faultsMs: 2_000, cuts: 0, kills: 0, stalls: 0 }],
  [
    'three hops, cut links and killed nodes',
    { nodes: 40, degree: 4, rumors: 100, hops: 3, faultsMs: 4_000, cuts: 150, kills: 40, stalls: 0.02 },
  ],
  [
    'a ring, where the log is often the only way back',
    { nodes: 10, degree: 2, rumors: 150, hops: 15, faultsMs: 4_000, cuts: 100, kills: 30, stalls: 0.05 },
  ],
  ['full disks, slow apps, slow peers, one-way links and delayed relays', EVERYTHING],
  ['the same with a journal that takes its time', { ...EVERYTHING, diskMs: 500 }],
  ['the same with starts from checkpoints', { ...EVERYTHING, checkpoints: 0.2 }],
  ['the same with deferred syncs and power cuts', { ...EVERYTHING, syncMs: 100 }],
];

test.each(scenarios)(`every node in reach hears every rumor once: %s (SEED=${SEED})`, (_name, scenario) => {
  expect(simulate({ ...scenario, seed: SEED })).toMatchObject({ missing: 0, twice: 0, wrongReach: 0 });
});

// With hops to spare every link carries every rumor, so the order of each link adds up to that of each author.
test.each(scenarios)(`large and small rumors keep their author's order: %s (SEED=${SEED})`, (_name, scenario) => {
  const outcome = simulate({ ...scenario, nodes: 12, hops: 15, delayed: 0, seed: SEED });
  expect(outcome).toMatchObject({ missing: 0, overtaken: 0 });
});

test.each([
  ['at once', {}],
  ['slowly', { diskMs: 500 }],
  ['with checkpoints', { checkpoints: 0.2 }],
])(
  `only its reader hears an addressed rumor, and nobody a withdrawn one, if journals write %s (SEED=${SEED})`,
  (_, disk) => {
    const outcome = simulate({
      ...EVERYTHING,
      nodes: 12,
      fullDisks: 40,
      addressed: 0.3,
      withdrawn: 0.7,
      ...disk,
      seed: SEED,
    });
    expect(outcome).toMatchObject({ missing: 0, twice: 0, wrongReach: 0, leaked: 0 });
    expect(outcome.withdrawals).toBeGreaterThan(0);
  },
);

// With one hop, each loss is between neighbours. No node is killed, since the host saves the counts.
test(`a log that wraps around reports each rumor that it drops before a reader has it (SEED=${SEED})`, () => {
  const faults = { faultsMs: 2_000, cuts: 20, kills: 0, stalls: 0.05, slowApp: 0.1, addressed: 0.2 };
  const outcome = simulate({
    nodes: 4,
    degree: 2,
    rumors: 2_000,
    hops: 1,
    ...faults,
    config: { maxRumors: 64 },
    seed: SEED,
  });
  expect(outcome).toMatchObject({ unreported: 0, twice: 0, leaked: 0 });
  expect(outcome.missing).toBeGreaterThan(0);
});

test(`a node that was away gets what it missed once, not once from each of its eight pals (SEED=${SEED})`, () => {
  const { missing, twice, awayCopies } = simulate({
    seed: SEED,
    nodes: 17,
    degree: 8,
    rumors: 200,
    hops: 15,
    faultsMs: 3_000,
    cuts: 0,
    kills: 0,
    stalls: 0,
    isAway: true,
  });
  expect({ missing, twice }).toEqual({ missing: 0, twice: 0 });
  expect(awayCopies).toBeLessThan(1.02);
});

test(`each node gets the body of a large rumor about once (SEED=${SEED})`, () => {
  const { largeCopies, smallCopies } = simulate({
    seed: SEED,
    nodes: 30,
    degree: 5,
    rumors: 150,
    hops: 15,
    faultsMs: 2_000,
    cuts: 0,
    kills: 0,
    stalls: 0,
  });
  expect(largeCopies).toBeLessThan(1.05);
  expect(smallCopies).toBeGreaterThan(2);
});
