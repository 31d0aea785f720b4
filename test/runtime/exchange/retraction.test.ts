import { expect, test } from '@jest/globals';
import type { Peer } from '../../../src/runtime/exchange/peer.ts';
import { bodyOf, idOf, settle, TestPeer } from './support/pair.ts';

const long = (text: string): string => text.padEnd(2_000, '.');

function linked(): readonly [TestPeer, TestPeer] {
  const [ann, bob] = [new TestPeer('ann'), new TestPeer('bob')];
  ann.link(bob);
  settle(ann, bob);
  return [ann, bob];
}

test.each([false, true])('a retracted rumor leaves the backlog (restart: %s)', (restarts) => {
  const [ann, bob] = linked();
  ann.cut(bob);
  for (const text of ['over', 'current']) ann.publish(text);
  settle(ann);
  ann.exchange.retract(idOf('over'));
  settle(ann);
  if (restarts) ann.restart();
  ann.link(bob);
  settle(ann, bob);
  expect([bob.heard, bob.events]).toEqual([['current'], []]);
});

test('a rumor that is retracted after its Offer is not sent, and counts as no loss', () => {
  const [ann, bob] = linked();
  ann.cut(bob);
  for (const text of ['over', 'current']) ann.publish(long(text));
  settle(ann);
  ann.restart();
  ann.link(bob);
  ann.turn();
  ann.exchange.retract(idOf(long('over')));
  settle(ann, bob);
  expect([bob.heard, bob.events, ann.events]).toEqual([[long('current')], [], []]);
});

test('a delayed rumor that is retracted is not released', () => {
  const [ann, bob] = linked();
  ann.publish('over', 1, true);
  ann.exchange.retract(idOf('over'));
  settle(ann, bob);
  expect(bob.heard).toEqual([]);
});

test.each([0, 1])('a first answer that is retracted after %i turns is not sent, and frees its room', (turns) => {
  const [ann, bob] = linked();
  for (const text of [long('over'), long('current')])
    ann.exchange.firstAnswer(ann.peerOf(bob), idOf(text), bodyOf(text), 0, () => bodyOf(text));
  if (turns > 0) ann.turn();
  ann.exchange.retract(idOf(long('over')));
  settle(ann, bob);
  expect([bob.heard, ann.peerOf(bob).sending.answers.bytes]).toEqual([[long('current')], 0]);
});

test("the link from the user's own device takes no hop, and a copy that comes back gains none", () => {
  class Device extends TestPeer {
    isOwnDevice = ({ id }: Peer): boolean => id !== 'bob';
  }
  const [laptop, phone, bob] = [new Device('laptop'), new Device('phone'), new TestPeer('bob')];
  laptop.link(phone);
  phone.link(bob);
  laptop.publish('note', 1);
  settle(laptop, phone, bob);
  phone.exchange.firstAnswer(phone.peerOf(laptop), idOf('note'), bodyOf('note'), 0);
  settle(laptop, phone, bob);
  expect([laptop, phone, bob].map(({ exchange }) => exchange.reachOf(idOf('note')))).toEqual([1, 1, 0]);
});
