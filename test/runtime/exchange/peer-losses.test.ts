import { expect, test } from '@jest/globals';
import { PeerLosses } from '../../../src/runtime/exchange/peer-losses.ts';
import { idOf } from './support/pair.ts';

test('a report counts until the record after it is acknowledged, and is due again after a broken link', () => {
  const losses = new PeerLosses();
  losses.add('lost', 3);
  losses.markSent('lost', 5);
  losses.acknowledged(5);
  expect([losses.isDue, losses.total.lost, losses.endsWithReport(5)]).toEqual([false, 3, true]);
  losses.interrupted();
  expect([losses.isDue, losses.total.lost]).toEqual([true, 3]);
  losses.markSent('lost', 0);
  losses.acknowledged(1);
  expect(losses.isEmpty).toBe(true);
});

test('a rumor that is dropped in flight is lost only if the peer wants it, or the link breaks', () => {
  const losses = new PeerLosses();
  for (const [at, text] of ['arrives', 'wanted', 'cut'].entries()) losses.droppedInFlight(idOf(text), at + 1, 'lost');
  expect([losses.unsent.lost, losses.total.lost]).toEqual([0, 3]);
  losses.wanted(idOf('wanted'));
  losses.acknowledged(2);
  expect([losses.unsent.lost, losses.total.lost]).toEqual([1, 2]);
  losses.interrupted();
  expect([losses.unsent.lost, losses.total.lost]).toEqual([2, 2]);
});

test('it names the newest rumor that is left to the outbox, and gives no more than it has', () => {
  const losses = new PeerLosses();
  for (const text of ['one', 'two']) losses.leaveToOutbox(idOf(text));
  expect([losses.newestInOutbox, losses.take('inOutbox', 5), losses.isEmpty]).toEqual([idOf('two'), 2, true]);
});
