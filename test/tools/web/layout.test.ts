/** Where the page puts people. */
import { expect, test } from '@jest/globals';
import { layOut, type Spot } from '../../../src/tools/web/page/graph/layout.ts';

const friends = (count: number): readonly string[] => Array.from({ length: count }, (_, i) => `friend-${i}`);
const distance = (a: Spot, b: Spot): number => Math.hypot(a.x - b.x, a.y - b.y);

test.each([
  { count: 1, width: 860, height: 440 },
  { count: 14, width: 860, height: 440 },
  { count: 6, width: 344, height: 400 },
])('$count friends on $width x $height are all in the picture, and can be told apart', ({ count, width, height }) => {
  const { spots } = layOut({ me: 'me', friends: friends(count), ties: [] }, width, height, 3);
  const all = [...spots.values()];
  expect(all).toHaveLength(count + 1);
  for (const { x, y } of all) {
    expect(Math.min(x, width - x)).toBeGreaterThan(15);
    expect(Math.min(y, height - y)).toBeGreaterThan(15);
  }
  for (const [i, one] of all.entries())
    for (const other of all.slice(i + 1)) expect(distance(one, other)).toBeGreaterThan(18);
});

test('a friend of two friends stands one hop further, once', () => {
  const { spots } = layOut(
    {
      me: 'me',
      friends: ['bob', 'cat'],
      ties: [
        ['bob', 'dan'],
        ['dan', 'cat'],
        ['dan', 'eve'],
      ],
    },
    860,
    440,
    2,
  );
  expect([...spots].map(([id, { ring }]) => [id, ring])).toEqual(
    expect.arrayContaining([
      ['me', 0],
      ['bob', 1],
      ['cat', 1],
      ['dan', 2],
      ['eve', 3],
    ]),
  );
});
