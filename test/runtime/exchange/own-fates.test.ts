import { expect, test } from '@jest/globals';
import { RETENTION_SECONDS } from '../../../src/runtime/exchange/peer-table.ts';
import { apart, idOf, settle, TestPeer } from './support/pair.ts';

function audit({ exchange, nowMs }: TestPeer, afterMs = 0) {
  exchange.fates.audit(exchange.last, nowMs + afterMs);
  return exchange.fates.take();
}

test('a rumor is open while it waits for a pal, and closes without a count at the Ack', () => {
  const [ann, bob] = apart();
  ann.publish('hello');
  settle(ann);
  expect([audit(ann), ann.exchange.fates.isUnconfirmed(1)]).toEqual([[], true]);
  ann.link(bob);
  settle(ann, bob);
  expect([audit(ann), ann.exchange.fates.isOpen(1)]).toEqual([[], false]);
});

test('one that nobody waits for is counted once, and only when it is on disk', () => {
  const ann = new TestPeer('ann');
  ann.publish('hello');
  expect(audit(ann)).toEqual([]);
  settle(ann);
  expect([audit(ann), audit(ann)]).toEqual([[{ fate: 'no-reader', peer: undefined, count: 1 }], []]);
});

test("one that the end of a friend's backlog has counted is not counted again", () => {
  const [ann] = apart();
  ann.exchange.fates.friends.open('bob', 0, 'unexplained');
  ann.publish('hello');
  settle(ann);
  ann.exchange.setPal('bob', false);
  expect(audit(ann)).toEqual([{ fate: 'parted', peer: 'bob', count: 1 }]);
  expect(ann.exchange.fates.isOpen(1)).toBe(false);
});

test('an overdue rumor is counted once, and still waits', () => {
  const [ann] = apart();
  ann.publish('hello');
  settle(ann);
  const afterMs = 1_000 * (RETENTION_SECONDS + 2);
  expect([audit(ann, afterMs), audit(ann, afterMs)]).toMatchObject([[{ fate: 'overdue', count: 1 }], []]);
  expect(ann.exchange.fates.isUnconfirmed(1)).toBe(true);
});

test('a withdrawn or retracted rumor is not counted', () => {
  const ann = new TestPeer('ann');
  for (const text of ['withdrawn', 'retracted']) ann.publish(text);
  ann.exchange.withdraw(idOf('withdrawn'));
  ann.exchange.retract(idOf('retracted'));
  settle(ann);
  expect([audit(ann), ann.exchange.fates.unconfirmedCount]).toEqual([[], 0]);
});
