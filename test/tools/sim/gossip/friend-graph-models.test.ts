import { describe, expect, test } from '@jest/globals';
import { seededRandom } from '../../../../src/base/random.ts';
import { clusteringCoefficient, componentSizes, graphOf } from '../../../../src/tools/sim/graph-stats.ts';
import {
  combined,
  holmeKim,
  randomRegular,
  readEdgeList,
  smallWorld,
  type FriendGraph,
} from '../../../../src/tools/sim/gossip/friend-graph-models.ts';

const edges = (friends: FriendGraph): number => friends.reduce((sum, mine) => sum + mine.length, 0) / 2;

/** Counts one-way edges, loops and repeated friends. */
function oddities(friends: FriendGraph): number {
  return friends.reduce(
    (sum, mine, node) =>
      sum +
      mine.filter((other) => other === node || friends[other]?.includes(node) !== true).length +
      (mine.length - new Set(mine).size),
    0,
  );
}

describe.each([
  ['small world', smallWorld],
  ['Holme-Kim', holmeKim],
  ['regular', randomRegular],
])('%s', (_name, make) => {
  test('each random graph is symmetric, without loops, and depends on its seed', () => {
    for (const [nodes, degree] of [
      [3, 2],
      [7, 6],
      [50, 4],
      [400, 12],
    ] as const) {
      const friends = make(nodes, degree, seededRandom(1));
      expect(oddities(friends)).toBe(0);
      expect(make(nodes, degree, seededRandom(1))).toEqual(friends);
      if (nodes > 7) expect(make(nodes, degree, seededRandom(2))).not.toEqual(friends);
    }
  });
});

describe('a small world', () => {
  const friends = smallWorld(2_000, 12, seededRandom('world'));

  test('a small world has n k / 2 edges, of which one in ten leads to a random node', () => {
    expect(edges(friends)).toBe(12_000);
    const near =
      friends.reduce(
        (sum, mine, node) =>
          sum +
          mine.filter((other) => Math.min((node - other + 2_000) % 2_000, (other - node + 2_000) % 2_000) <= 6).length,
        0,
      ) / 2;
    expect(near / 12_000).toBeCloseTo(0.9, 1);
  });

  // Watts and Strogatz: C(0) (1 - p)^3, here 0.68 x 0.73.
  test('a small world has the clustering of the paper', () => {
    expect(clusteringCoefficient(graphOf(friends))).toBeCloseTo(0.5, 1);
  });
});

describe('a Holme-Kim graph', () => {
  const friends = holmeKim(2_000, 12, seededRandom('friends'));

  test('in a Holme-Kim graph each new node makes half of `degree` friends, and a few get very many', () => {
    expect(edges(friends)).toBe((2_000 - 6) * 6);
    expect(Math.max(...friends.map(({ length }) => length))).toBeGreaterThan(100);
    expect(componentSizes(graphOf(friends))).toEqual([2_000]);
  });

  test('a Holme-Kim graph has many triangles', () => {
    expect(clusteringCoefficient(graphOf(friends))).toBeGreaterThan(0.12);
  });
});

describe('a regular graph', () => {
  const friends = randomRegular(1_000, 10, seededRandom('regular'));

  test('in a regular graph everybody has the same number of friends', () => {
    expect(new Set(friends.map(({ length }) => length))).toEqual(new Set([10]));
  });

  test('nothing is left of the ring that a regular graph is made from', () => {
    // A random graph has a clustering of about degree / n; the ring 0.67.
    expect(clusteringCoefficient(graphOf(friends))).toBeLessThan(0.02);
  });
});

describe('a list of edges', () => {
  test('a list of edges may contain comments, blank lines, further columns, repeated edges and loops', () => {
    expect(
      readEdgeList('# a comment\n% another\nann bob 1.5 2009\n\n  bob\tcat\r\ncat,ann\nbob ann\nann ann\n'),
    ).toEqual([
      [1, 2],
      [0, 2],
      [1, 0],
    ]);
  });

  test('a line of megabytes throws an error with its number, and does not overflow the stack', () => {
    expect(readEdgeList(`ann,${'b'.repeat(99_000)}`)).toEqual([[1], [0]]);
    expect(() => readEdgeList(`ann,bob\nann,${'b'.repeat(20_000_000)}`)).toThrow(
      expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG', field: 'graph', value: 'line 2' }),
    );
  });

  test.each(['Ann,,5', 'Ann; ;5', 'Ann\t\t5', '1,,5', 'Ann,"",5', ',Bob,5', '\tBob\t5'])(
    'the line %j lacks a name, and throws an error with its number',
    (line) => expect(() => readEdgeList(`Cat,Dan,1\n${line}`)).toThrow(expect.objectContaining({ value: 'line 2' })),
  );

  test.each([',ann,bob\n,bob,cat', 'ann\t\tbob\nbob\tcat', 'ann,bob,,1\nbob,cat,,'])(
    'no name is missing in %j',
    (text) => {
      expect(readEdgeList(text)).toEqual([[1], [0, 2], [1]]);
    },
  );

  test('a line with only one name throws an error with its number', () => {
    expect(() => readEdgeList('ann bob\ncat\n')).toThrow(
      expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG', field: 'graph', value: 'line 2' }),
    );
  });
});

test('two combined graphs have the edges of both', () => {
  expect(combined([[1], [0], []], [[1, 2], [0], [0]])).toEqual([[1, 2], [0], [0]]);
});

test.each([
  ['column names', 'Source,Target,Weight\nann,bob,1\nbob,cat,1'],
  ['a title above column names', 'My friends\n\nuser_id;friend_id\nann;bob\nbob;cat'],
  ['a title and an empty row, as a spreadsheet saves them', 'Report,\n,\nsource,target\nann,bob\nbob,cat'],
  ['a long title, and one that is a name', 'All the friends we have\nann;\nfrom;to\nann;bob\nbob;cat'],
  ['any words above numeric ids', 'Wer\tWen\n1\t2\n2\t3'],
  ["a spreadsheet's line of options", 'sep=;\n1;2\n2;3'],
  ['a semicolon in a remark', 'source,target,note\nann,bob,school; choir\nbob,cat,'],
  ['a semicolon in a name', 'source,target\nann,bob; jr\nbob; jr,cat'],
  ['a comma in its title and its names', 'Friends, 2024\nfrom;to\nLee, Ann;Ray, Bob\nRay, Bob;cat'],
  ['a comma in its title and its header', 'Friends, 2024\nfrom;to;met, where\nann;bob;\nbob;cat;'],
  ['full-width digits', '1 2\n２ ３'],
  ['no header, but people who are called like columns', 'from to\nto cat'],
])('an edge list with %s has only its people', (_, text) => {
  expect(readEdgeList(text)).toEqual([[1], [0, 2], [1]]);
});

test('an edge list keeps a first pair that knows nobody else, and all lines of a long list', () => {
  expect(readEdgeList('ann bob\ncat dan')).toHaveLength(4);
  expect(readEdgeList(`a b\n${Array.from({ length: 200 }, (_, at) => `${at} ${at + 1}`).join('\n')}`)).toHaveLength(
    201,
  );
});
