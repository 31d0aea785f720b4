import { expect, jest, test } from '@jest/globals';
import { OutboxCursor } from '../../../src/extensions/outbox/core/outbox-cursor.ts';
import { apart, idOf, settle, TestPeer } from './support/pair.ts';

test('a rumor that is copied forward keeps its number and its time across a restart', () => {
  const [ann] = apart();
  for (const text of ['old', 'newer', 'newest']) ann.publish(text);
  settle(ann);
  const before = ann.exchange.routeOf(idOf('old'))?.at;
  ann.exchange.rewrite(1);
  ann.exchange.saveAllCursors();
  settle(ann);
  ann.keepParts(1);
  ann.restart();
  const { rumors } = ann.exchange.parts.log;
  expect([rumors.numbers[rumors.find(idOf('old'), 0)], ann.exchange.routeOf(idOf('old'))?.at]).toEqual([1, before]);
});

test('after a restart, the app learns which of the waiting rumors the earlier run did not forward', () => {
  const [ann, bob] = [new TestPeer('ann'), new TestPeer('bob')];
  ann.link(bob);
  jest.spyOn(bob, 'deliver').mockReturnValueOnce(false);
  for (const text of ['valid', 'invalid']) ann.publish(text, 2);
  settle(ann, bob);
  bob.restart();
  const read = jest.spyOn(bob, 'read');
  settle(bob);
  expect(read.mock.calls.map((call) => call.at(-1))).toEqual([false, true]);
});

test("the outbox's note of a bypassed pal outlasts a restart, unless the backlog has begun anew", () => {
  const [ann] = apart();
  for (const text of ['one', 'two']) ann.publish(text);
  settle(ann);
  ann.exchange.backlogs.await(ann.exchange.peer('cat', true), 2, 0, undefined);
  const cursor = new OutboxCursor(ann.exchange.parts);
  cursor.restoreBypassed({ bob: 1, cat: 1, dan: 1 });
  expect(cursor.bypassed).toEqual({ bob: 1 });
});
