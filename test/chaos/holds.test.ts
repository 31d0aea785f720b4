/** The report that `npm run holds` prints, and the page that it writes. */
import { expect, test } from '@jest/globals';

interface Run {
  readonly seed?: number;
  readonly skipped?: string;
  readonly faults: readonly string[];
  readonly figures: Readonly<Record<string, number>>;
  readonly repeat: string;
}
interface Case {
  readonly name: string;
  readonly what: string;
  readonly must: string;
}

const { pageOf, reportOf } = (await import(String(new URL('../../scripts/holds/page.js', import.meta.url)))) as {
  pageOf(cases: readonly Case[], checkers: Readonly<Record<string, string>>): string;
  reportOf(results: ReadonlyMap<Case, readonly Run[]>, facts: object): string;
};
const kill = { name: 'kill', what: 'Kills', must: 'Nothing is lost' };
const run = (seed: number, ...faults: string[]): Run => ({
  seed,
  faults,
  figures: { kills: 20 },
  repeat: `npm run holds -- --only kill --seed ${seed}`,
});
const report = (...runs: readonly Run[]): string =>
  reportOf(new Map([[kill, runs]]), { minutes: 1, machine: 'a laptop', left: [] });

test('all runs of a case are one row, with what they tried and their seeds', () => {
  expect(report(run(7), run(8))).toContain('| kill | 2 runs, 40 kills | 7, 8 | 0 |');
  expect(report(run(7), run(8))).toContain('**Everything held.**');
});

test('a fault stands there with the command that does it again', () => {
  const text = report(run(7), run(8, 'Bob lacks 3 | 4'));
  expect(text).not.toContain('Everything held');
  expect(text).toContain('| 7, 8 | 1 |');
  expect(text).toContain('- `npm run holds -- --only kill --seed 8`: Bob lacks 3 \\| 4');
});

test('the page lists each case by the name that runs it, and each checker', () => {
  const text = pageOf([kill], { once: 'Each message is there once' });
  expect(text).toContain('| `kill` | Kills | Nothing is lost |');
  expect(text).toContain('| `once` | Each message is there once |');
});
