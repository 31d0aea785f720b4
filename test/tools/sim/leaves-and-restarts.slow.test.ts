/**
 * Each bound is for the mean of the seeds. `SEEDS=30` takes more of them, and prints the figures of bench/RESULTS.md.
 */
import { describe, expect, test } from '@jest/globals';
import { eclipse, sybils, type Figures } from './leaves-and-restarts.ts';

const SEEDS = Number(process.env['SEEDS'] ?? 3);

function meanOf<Name extends string>(run: (seed: number) => Figures<Name>): Figures<Name> {
  const runs = Array.from({ length: SEEDS }, (_, at) => run(at + 1));
  const names = Object.keys(runs[0]!) as Name[];
  const means = Object.fromEntries(names.map((name) => [name, runs.reduce((sum, one) => sum + one[name], 0) / SEEDS]));
  if ('SEEDS' in process.env) process.stdout.write(`${expect.getState().currentTestName}: ${JSON.stringify(means)}\n`);
  return means as Figures<Name>;
}

describe.each([0, 0.5, 1])('if a share of %f of the attackers claim to be leaves', (leafClaims) => {
  test('a flood of Joins cuts off no member or leaf, and most nodes that restart find honest neighbours', () => {
    const figures = meanOf((seed) => eclipse(seed, leafClaims));
    expect(figures.members).toBeGreaterThanOrEqual(0.99);
    expect(figures.leaves).toBeGreaterThanOrEqual(0.99);
    expect(figures.newLeaves).toBeGreaterThanOrEqual(0.95);
    // Joins through random entries of the address book give 0.6 and 0.76.
    expect(figures.restartedAfter30s).toBeGreaterThanOrEqual(0.78);
    expect(figures.restartedAfter10min).toBeGreaterThanOrEqual(0.76);
  });

  test('messages reach nearly all members and leaves while the attackers are silent, also after restarts', () => {
    const figures = meanOf((seed) => sybils(seed, leafClaims));
    expect(figures.first).toBeGreaterThanOrEqual(0.9);
    expect(figures.afterRestart).toBeGreaterThanOrEqual(0.94);
    expect(figures.last).toBeGreaterThanOrEqual(0.95);
  });
});
