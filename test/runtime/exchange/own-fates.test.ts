import { expect, jest, test } from '@jest/globals';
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

test('the eviction of a rumor that a crashed run may have sent is no known loss', () => {
  const [ann] = apart();
  ann.publish('hello');
  settle(ann);
  ann.restart();
  ann.exchange.fates.evicting(1);
  expect(ann.exchange.fates.take()).toEqual([{ fate: 'unacknowledged', peer: undefined, count: 1 }]);
});

test('a withdrawn or retracted rumor is not counted', () => {
  const ann = new TestPeer('ann');
  for (const text of ['withdrawn', 'retracted']) ann.publish(text);
  ann.exchange.withdraw(idOf('withdrawn'));
  ann.exchange.retract(idOf('retracted'));
  settle(ann);
  expect([audit(ann), ann.exchange.fates.unconfirmedCount]).toEqual([[], 0]);
});

test('backlogs that end together are counted as they are singly, without a step for each friend and rumor', () => {
  const [singly, together] = [false, true].map((isTogether) => {
    const ann = new TestPeer('ann');
    const friends = Array.from({ length: 10 }, (_, at) => new TestPeer(`friend ${at}`));
    for (const friend of friends) ann.link(friend);
    // Each friend leaves after another line, and the last of them is still unacknowledged.
    for (const friend of friends) {
      ann.publish('early ' + friends.indexOf(friend));
      settle(ann, ...friends.filter((other) => friends.indexOf(other) > friends.indexOf(friend)));
      ann.cut(friend);
    }
    const { backlogs, fates, peers } = ann.exchange;
    for (const { id } of peers.devices()) fates.friends.open(id, 0, 'unexplained');
    for (let at = 0; at < 50; at += 1) ann.publish(`late ${at}`);
    settle(ann);
    const has = jest.spyOn(peers, 'has');
    const end = (): void => peers.devices().forEach((pal) => backlogs.bar(pal, 'excluded'));
    if (isTogether) fates.friends.together(end);
    else end();
    const steps = has.mock.calls.length;
    return { steps, counts: audit(ann) };
  });
  expect(new Set(together?.counts)).toEqual(new Set(singly?.counts));
  expect(singly?.counts.filter(({ fate, count }) => fate === 'excluded' && count >= 50)).toHaveLength(10);
  expect(together?.steps).toBeLessThan(150);
});
