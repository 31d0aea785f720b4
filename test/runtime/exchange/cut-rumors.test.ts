import { expect, test } from '@jest/globals';
import { CutRumors } from '../../../src/runtime/exchange/cut-rumors.ts';
import { Peer } from '../../../src/runtime/exchange/peer.ts';

test('rumors that left the log count at a cut, unless the subscriber has acknowledged anything since', () => {
  const [rumors, bob] = [new CutRumors(), new Peer('bob', 0, 0)];
  rumors.abandoned(1, bob);
  bob.acked += 1;
  for (const number of [2, 3]) rumors.abandoned(number, bob);
  expect(rumors.take()).toEqual([]);
  rumors.cut(bob, [4]);
  expect([rumors.take(), [...rumors.pending(() => false)]]).toEqual([[['bob', 2]], [['bob', 1]]]);
});
