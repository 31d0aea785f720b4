import { expect, test } from '@jest/globals';
import { settle, TestPeer } from './support/pair.ts';

test('a delayed rumor leaves from each slot of the table, also the first', () => {
  const [ann, bob] = [new TestPeer('ann'), new TestPeer('bob')];
  ann.link(bob);
  const lines = Array.from({ length: 300 }, (_, at) => `line ${at}`);
  for (const part of [lines.slice(0, 150), lines.slice(150)]) {
    for (const line of part) ann.publish(line, 1, true);
    settle(ann, bob);
  }
  expect(bob.heard).toEqual(lines);
});
