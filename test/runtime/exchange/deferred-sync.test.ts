import { expect, test } from '@jest/globals';
import { settle, TestPeer } from './support/pair.ts';

/** Ann, Bob and Cat in a line. Bob's journal takes writes, and does not sync. */
function line(): readonly [TestPeer, TestPeer, TestPeer] {
  const [ann, bob, cat] = [new TestPeer('ann'), new TestPeer('bob'), new TestPeer('cat')];
  ann.link(bob);
  bob.link(cat);
  settle(ann, bob, cat);
  bob.isSynced = false;
  return [ann, bob, cat];
}

test.each(['plain', 'delayed'])(
  'the app gets a %s rumor after its write, and peers get the copy and the Ack only after the sync',
  (text) => {
    const [ann, bob, cat] = line();
    ann.publish(text, 2);
    settle(ann, bob, cat);
    expect([bob.heard, bob.frames, bob.answers, bob.exchange.awaitsSync]).toEqual([[text], [], [], true]);

    bob.isSynced = true;
    settle(ann, bob, cat);
    expect([cat.heard, bob.answers.length, bob.exchange.awaitsSync]).toEqual([[text], 1, false]);
  },
);

test.each([
  ['to forward', 'plain', 2, true],
  ['to forward after a delay', 'delayed', 2, true],
  ['that goes no further', 'plain', 1, false],
])('a rumor %s decides whether its own turn asks for a sync', (_, text, hops, awaitsSync) => {
  const [ann, bob] = line();
  ann.publish(text, hops);
  ann.turn();
  bob.turn();
  expect([bob.heard, bob.exchange.awaitsSync]).toEqual([[text], awaitsSync]);
});

test('an Ack that waits for the sync asks for no further turn', () => {
  const [ann, bob] = line();
  ann.publish('line');
  settle(ann, bob);
  expect([bob.turn(), bob.exchange.awaitsSync]).toEqual([Infinity, true]);
});
