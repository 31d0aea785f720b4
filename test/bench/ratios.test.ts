/** The ratios, the table and the chart with which BENCHMARKS.md opens. */
import { expect, test } from '@jest/globals';

const load = (name: string): Promise<unknown> => import(String(new URL(`../../bench/lib/${name}.js`, import.meta.url)));
const { ratiosOf, ratioTable } = (await load('ratios')) as {
  ratiosOf(figure: object, peer: string, turns: readonly object[]): object;
  ratioTable(rows: readonly object[]): string;
};
const { chart } = (await load('chart')) as { chart(rows: readonly object[]): string };

const figure = { work: 'a lone message', api: 'group.send', column: 'ms', unit: 'CPU ms' };
const turn = (costs: Readonly<Record<string, number>>): object =>
  Object.fromEntries(Object.entries(costs).map(([system, ms]) => [system, { sample: { ms }, foreignShare: 0.25 }]));
const turns = [turn({ hearsay: 10, peer: 40 }), turn({ hearsay: 20, peer: 10 }), turn({ hearsay: 60, peer: 15 })];

test('a ratio is the median of the ratios of each turn, and not the ratio of the medians', () => {
  expect(ratioTable([ratiosOf(figure, 'peer', turns)]).split('\n')[2]).toBe(
    '| a lone message | `group.send` | CPU ms | peer | 20.0 (10.0–60.0) | 15.0 (10.0–40.0) | **2.00** (0.25–4.00) | 25 % |',
  );
});

test('a figure that names a system takes the cost of that system', () => {
  const costs = turn({ hearsay: 10, other: 5, peer: 40 });
  expect(ratiosOf({ ...figure, system: 'other' }, 'peer', [costs])).toHaveProperty('ratio.median', 0.125);
});

test.each([{ hearsay: 1 }, { hearsay: NaN, peer: 1 }, { hearsay: 1, peer: 0 }])(
  'a turn that has only %j gives no ratio',
  (costs) => {
    expect(() => ratiosOf(figure, 'peer', [turn({ hearsay: 1, peer: 1 }), turn(costs)])).toThrow(/has no ms/);
  },
);

test('the chart draws a bar from 1 to the median, on an axis that holds the spread', () => {
  const svg = chart([ratiosOf(figure, 'peer', turns)]);
  const ticks = new Map([...svg.matchAll(/x="(\d+)"[^>]*"middle">([\d/]+)</g)].map(([, x, label]) => [label, x]));
  expect([...ticks.keys()]).toEqual(['1/4', '1/2', '1', '2', '4']);
  expect(svg).toMatch(new RegExp(`d="M${ticks.get('1')} \\d+H${ticks.get('2')}"`));
});
