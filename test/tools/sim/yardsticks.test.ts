/** How the simulator measures, against graphs and floods worked out by hand. */
import { describe, expect, test } from '@jest/globals';
import { seededRandom } from '../../../src/base/random.ts';
import {
  asymmetricArcs,
  averageShortestPath,
  clusteringCoefficient,
  componentSizes,
  flood,
  fullDegreeShare,
  giantNodes,
  giantShare,
  graphOf,
} from '../../../src/tools/sim/graph-stats.ts';
import { MinHeap } from '../../../src/tools/sim/min-heap.ts';
import { reportLines } from '../../../src/tools/sim/report.ts';
import { TraceHash } from '../../../src/tools/sim/trace-hash.ts';

const RING = graphOf([
  [1, 3],
  [0, 2],
  [1, 3],
  [2, 0],
]);
const TRIANGLE_AND_TAIL = graphOf([[1, 2], [0, 2], [0, 1, 3], [2]]);
const TWO_PAIRS = graphOf([[1], [0], [3], [2], []]);
const random = seededRandom(1);

describe('graphs', () => {
  test('paths are averaged over all pairs that are connected', () => {
    expect(averageShortestPath(RING, 4, random)).toBeCloseTo(4 / 3);
    expect(averageShortestPath(RING, 1, random)).toBeCloseTo(4 / 3);
    // 3 pairs at 1 and the tail: 1 + 2 + 2, both ways.
    expect(averageShortestPath(TRIANGLE_AND_TAIL, 4, random)).toBeCloseTo(8 / 6);
    expect(averageShortestPath(TWO_PAIRS, 5, random)).toBe(1);
    expect(averageShortestPath(graphOf([[], []]), 2, random)).toBe(0);
  });

  test('clustering counts the neighbours that are neighbours', () => {
    expect(clusteringCoefficient(RING)).toBe(0);
    expect(
      clusteringCoefficient(
        graphOf([
          [1, 2],
          [0, 2],
          [0, 1],
        ]),
      ),
    ).toBe(1);
    expect(clusteringCoefficient(TRIANGLE_AND_TAIL)).toBeCloseTo((1 + 1 + 1 / 3 + 0) / 4);
    // Arcs count both ways.
    expect(clusteringCoefficient(graphOf([[1], [2], [0]]))).toBe(1);
  });

  test('components ignore the direction of arcs', () => {
    expect(componentSizes(TWO_PAIRS)).toEqual([2, 2, 1]);
    expect(componentSizes(graphOf([[], [0], [1]]))).toEqual([3]);
    expect([...giantNodes(graphOf([[], [2], []]))].sort()).toEqual([1, 2]);
    expect(giantShare(TWO_PAIRS)).toBe(0.4);
    expect(giantShare(graphOf([]))).toBe(1);
  });

  test('degrees and one-way arcs are counted, and arcs that lead out of the graph dropped', () => {
    expect(fullDegreeShare(TRIANGLE_AND_TAIL, 2)).toBe(0.75);
    expect(asymmetricArcs(RING)).toBe(0);
    expect(asymmetricArcs(graphOf([[1, 2], [0], []]))).toBe(1);
    expect(graphOf([[1, -1, 7], [0]]).targets).toEqual(Int32Array.of(1, 0));
  });
});

describe('floods', () => {
  test.each([
    // 0 sends two copies, both neighbours send one to 2, and 2 sends one to the neighbour that was later.
    ['a ring', RING, { nodes: [0, 1, 3, 2], hops: [0, 1, 2, 1], copies: 5 }],
    ['a triangle with a tail', TRIANGLE_AND_TAIL, { nodes: [0, 1, 2, 3], hops: [0, 1, 1, 2], copies: 5 }],
    ['two pairs', TWO_PAIRS, { nodes: [0, 1], hops: [0, 1, -1, -1, -1], copies: 1 }],
  ])('a flood over %s', (_, graph, expected) => {
    const { nodes, hops, copies } = flood(graph, 0);
    expect({ nodes: [...nodes], hops: [...hops], copies }).toEqual(expected);
  });

  // A chain 0-1-2-3 and a triangle 3-4-5.
  const CHAIN = graphOf([[1], [0, 2], [1, 3], [2, 4, 5], [3, 5], [3, 4]]);

  test.each([
    { hops: 1, reached: [0, 1], copies: 1 },
    { hops: 2, reached: [0, 1, 2], copies: 2 },
    { hops: 4, reached: [0, 1, 2, 3, 4, 5], copies: 5 },
    // Both ways across the far edge of the triangle.
    { hops: 9, reached: [0, 1, 2, 3, 4, 5], copies: 7 },
  ])('a flood of $hops hops from the end of a chain', ({ hops, reached, copies }) => {
    const found = flood(CHAIN, 0, hops);
    expect({ reached: [...found.nodes], copies: found.copies }).toEqual({ reached, copies });
  });
});

describe('the heap', () => {
  test('items come out of the heap by time, then in the order they went in', () => {
    const heap = new MinHeap<string>();
    const random = seededRandom(5);
    const given = Array.from({ length: 5_000 }, (_, order) => ({ atMs: random.below(100), order }));
    for (const { atMs, order } of given) heap.push(atMs, `${atMs} ${order}`);
    const expected = [...given]
      .sort((a, b) => a.atMs - b.atMs || a.order - b.order)
      .map(({ atMs, order }) => `${atMs} ${order}`);
    expect(heap.nextMs).toBe(0);
    expect(Array.from({ length: 5_000 }, () => heap.pop())).toEqual(expected);
    expect([heap.pop(), heap.nextMs]).toEqual([undefined, Infinity]);
  });
});

describe('the trace hash', () => {
  test('the trace hash depends on values and their order', () => {
    const of = (...values: number[]): string => {
      const hash = new TraceHash();
      for (const value of values) hash.add(value);
      return hash.toString();
    };
    expect(of(1, 2)).toMatch(/^[0-9a-f]{16}$/);
    expect(new Set([of(), of(0), of(1), of(1, 2), of(2, 1), of(2 ** 32), of(2 ** 33)]).size).toBe(7);
    expect(of(1, 2)).toBe(of(1, 2));
  });
});

test('a report has one line for each figure, and a table for each list', () => {
  expect(
    reportLines({
      scenario: 'crash',
      elapsedMs: 1_500,
      rssBytes: 2 ** 21,
      crashes: [{ share: 0.5, cyclesToHeal: null }],
    }),
  ).toEqual([
    'scenario   crash',
    'elapsedMs  1.5 s',
    'rssBytes   2 MiB',
    '',
    '  share  cyclesToHeal',
    '0.50000         never',
  ]);
});
