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

test('a rumor can be read while its copy waits for the disk, although the cache is over its size', () => {
  const [ann] = apart({ maxBytes: 100 });
  ann.publish('earlier'.repeat(50));
  settle(ann);
  // From now on, the positions of the entries differ from those of the journal.
  ann.restart();
  ann.publish('old');
  settle(ann);
  const { log } = ann.exchange.parts;
  const slot = log.rumors.slotOf(2);
  const record = log.read(slot)?.slice();
  ann.exchange.rewrite(2);
  ann.publish('large'.repeat(50));
  expect(log.read(slot)).toEqual(record);
  settle(ann);
  expect([log.rumors.records[slot], log.read(slot)]).toEqual([undefined, record]);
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
