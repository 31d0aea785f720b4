import { expect, test } from '@jest/globals';
import { settle, TestPeer } from './support/pair.ts';

test('a rumor whose Want crosses an Offer with more hops does not stay in flight', () => {
  const [ann, bob, cat] = ['ann', 'bob', 'cat'].map((name) => new TestPeer(name)) as [TestPeer, TestPeer, TestPeer];
  const large = 'x'.repeat(2_000);
  ann.link(bob);
  bob.link(cat);
  ann.publish(large, 2);
  settle(ann);
  bob.turn();
  ann.turn();
  bob.turn();
  // Bob has offered the rumor. Cat asks for it, and offers it with more hops before his next turn.
  cat.turn();
  expect(bob.peerOf(cat).sending.asked).toHaveLength(1);
  cat.publish(large, 5);
  settle(cat);
  settle(bob, cat);
  expect([bob.exchange.unacknowledgedBy(bob.peerOf(cat), 1), bob.peerOf(cat).cursor]).toEqual([0, 1]);
});
