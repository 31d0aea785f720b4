/** How `reach` and `pass` measure, against results worked out by hand. */
import { describe, expect, test } from '@jest/globals';
import { seededRandom } from '../../../../src/base/random.ts';
import {
  firstSuspect,
  honestSuspects,
  mostSuspected,
  predecessorIsOrigin,
  qualityOf,
  suspects,
  type Adversary,
} from '../../../../src/tools/sim/gossip/first-spy-estimator.ts';
import { randomLatency } from '../../../../src/tools/sim/gossip/latency-model.ts';
import { SimulatedRumor } from '../../../../src/tools/sim/gossip/simulated-rumor.ts';

test('the latency of a pair is the same both ways, with a median of 40 ms and a sigma of 0.6', () => {
  const latency = randomLatency(seededRandom(1));
  expect(latency(3, 9)).toBe(latency(9, 3));
  const all = Array.from({ length: 20_000 }, (_, n) => latency(n % 141, 200 + n)).sort((a, b) => a - b);
  const at = (share: number): number => all[Math.floor(share * all.length)] as number;
  expect(at(0.5)).toBeGreaterThan(39);
  expect(at(0.5)).toBeLessThan(41);
  expect(Math.log(at(0.8413) / at(0.5))).toBeCloseTo(0.6, 1);
});

const rumorOf = (origin: number, stem: readonly (readonly [number, number])[], publisher?: number): SimulatedRumor => {
  const rumor = new SimulatedRumor(1, origin, 3, 10, 0);
  rumor.stem.push(...stem.map(([from, to]) => ({ from, to })));
  if (publisher !== undefined) rumor.publishers.push(publisher);
  return rumor;
};

describe('who is suspected', () => {
  const links = [[1, 2], [0, 3], [0, 9], [1, 4], [3], [], [], [], [], [2]];
  const adversary: Adversary = { spies: new Set([9]), links, stems: true };

  test.each([
    {
      name: 'the node before the first spy on the stem',
      rumor: rumorOf(
        0,
        [
          [0, 2],
          [2, 9],
          [9, 4],
        ],
        4,
      ),
      nodes: [2],
    },
    { name: 'the friends of the publisher, including spies', rumor: rumorOf(0, [[0, 2]], 2), nodes: [0, 9] },
    {
      name: 'all friends of the publisher',
      rumor: rumorOf(
        0,
        [
          [0, 1],
          [1, 3],
        ],
        3,
      ),
      nodes: [1, 4],
    },
    { name: 'nobody, if the rumor was never published', rumor: rumorOf(0, [[0, 1]]), nodes: [] },
  ])('with stems, spies suspect $name', ({ rumor, nodes }) => {
    expect(suspects(rumor, adversary)).toEqual(nodes);
  });

  test('sharper spies never suspect each other', () => {
    expect(honestSuspects(rumorOf(0, [[0, 2]], 2), adversary)).toEqual([0]);
    expect(
      honestSuspects(
        rumorOf(
          0,
          [
            [0, 2],
            [2, 9],
            [9, 4],
          ],
          4,
        ),
        adversary,
      ),
    ).toEqual([2]);
  });

  test('without stems, spies suspect the publisher', () => {
    expect(suspects(rumorOf(0, [[0, 2]], 2), { ...adversary, stems: false })).toEqual([2]);
  });

  test('by time alone, spies suspect the node that sent it to the first of them', () => {
    const rumor = rumorOf(0, []);
    expect(firstSuspect(rumor)).toEqual([]);
    rumor.firstSpied = { from: 7, to: 9 };
    expect(firstSuspect(rumor)).toEqual([7]);
  });
});

describe('how good the guesses are', () => {
  test('recall counts right guesses, and precision divides them by the guesses for the same node', () => {
    const rumors = [rumorOf(0, []), rumorOf(1, []), rumorOf(2, []), rumorOf(3, [])];
    const guesses = new Map([
      [rumors[0], [0]],
      [rumors[1], [0]],
      [rumors[2], [2]],
      [rumors[3], []],
    ]);
    const of = (rumor: SimulatedRumor): readonly number[] => guesses.get(rumor) ?? [];
    expect(qualityOf(rumors, 4, of, seededRandom(1))).toEqual({ recall: 2 / 4, precision: (1 / 2 + 1) / 4 });
    // With a round for each rumor.
    expect(qualityOf(rumors, 1, of, seededRandom(1))).toEqual({ recall: 2 / 4, precision: 2 / 4 });
  });

  test('all suspects are equally likely to be guessed', () => {
    const rumors = Array.from({ length: 4_000 }, () => rumorOf(3, []));
    expect(qualityOf(rumors, 4_000, () => [1, 2, 3, 4], seededRandom(1)).recall).toBeCloseTo(0.25, 1);
  });

  test('`predecessorIsOrigin` looks at the first spy on each stem', () => {
    const rumors = [
      rumorOf(0, [[0, 9]]),
      rumorOf(0, [
        [0, 1],
        [1, 9],
        [9, 0],
        [0, 8],
      ]),
      rumorOf(0, [[0, 1]]),
    ];
    expect(predecessorIsOrigin(rumors, new Set([9]))).toBe(1 / 2);
    expect(predecessorIsOrigin([], new Set([9]))).toBe(0);
  });

  test('each linked rumor has one vote, shared among its suspects', () => {
    const adversary: Adversary = { spies: new Set([9]), links: [[], [0, 2, 3], [0, 4]], stems: true };
    // A third each for 0, 2 and 3, the friends of 1. Half each for 0 and 4, the friends of 2.
    expect(mostSuspected([rumorOf(0, [], 1), rumorOf(0, [], 2)], adversary, seededRandom(1))).toBe(0);
    expect(mostSuspected([rumorOf(0, [[5, 9]], 1), rumorOf(0, [], 2)], adversary, seededRandom(1))).toBe(5);
    expect(mostSuspected([rumorOf(0, [])], adversary, seededRandom(1))).toBeUndefined();
    // Only 0 is an honest friend of 1.
    expect(mostSuspected([rumorOf(0, [], 1)], { ...adversary, spies: new Set([2, 3]) }, seededRandom(2))).toBe(0);
  });
});
