import { expect, test } from '@jest/globals';
import { CutRumors } from '../../../src/runtime/exchange/cut-rumors.ts';
import { PeerProgress } from '../../../src/runtime/exchange/peer.ts';

test('rumors that left the log count at a cut, unless the subscriber has acknowledged anything since', () => {
  const [rumors, bob] = [new CutRumors(), new PeerProgress('bob', 0, 0)];
  rumors.abandoned(1, bob);
  bob.sending.add();
  bob.sending.release(1, () => undefined);
  for (const number of [2, 3]) rumors.abandoned(number, bob);
  expect(rumors.take()).toEqual([]);
  rumors.cut(bob, [4]);
  expect([rumors.take(), [...rumors.pending(() => false)]]).toEqual([[['bob', 2]], [['bob', 1]]]);
});
