import { expect, test } from '@jest/globals';
import { PeerProgress, type Peer } from '../../../src/runtime/exchange/peer.ts';

const positionsOf = ({ since, savedCursor, cursor, next }: Peer) => ({ since, savedCursor, cursor, next });

function palAt(cursor: number): Peer {
  const peer = new PeerProgress('bob', 0, 0);
  peer.enter('kept');
  peer.lookedBefore(cursor + 1);
  peer.settledBefore(cursor + 1);
  peer.saved(cursor);
  return peer;
}

test('the cursor passes nothing that was not looked at, and an Ack never moves it back', () => {
  const peer = palAt(3);
  peer.lookedBefore(6);
  peer.settledBefore(9);
  expect(peer.cursor).toBe(5);
  peer.settledBefore(2);
  expect(peer.cursor).toBe(5);
});

test('a rewind takes all three positions back, and none forward', () => {
  const peer = palAt(9);
  peer.goBack(4);
  peer.goBack(7);
  expect(positionsOf(peer)).toEqual({ since: 0, savedCursor: 3, cursor: 3, next: 4 });
});

test('a new subscription resumes at the cursor, in a new window', () => {
  const peer = palAt(3);
  peer.startSending(3, 0);
  peer.lookedBefore(6);
  peer.noteSent(5, 1);
  peer.startSending(8, 0);
  expect([peer.next, peer.sentTo, peer.sending.sent, peer.sending.openedAt]).toEqual([4, 5, 0, 8]);
});

test('a new backlog has none of the losses of the last', () => {
  const peer = palAt(3);
  peer.losses.add('lost');
  peer.bypassed(2);
  peer.beginAfter(7);
  expect([peer.since, peer.cursor, peer.next, peer.bypassedFrom, peer.losses.isEmpty]).toEqual([
    7,
    7,
    8,
    Infinity,
    true,
  ]);
});

test('only the cursor of a backlog is saved: after 64 rumors, or after one if that is urgent', () => {
  const peer = palAt(10);
  expect([peer.hasMoved(73, false), peer.hasMoved(74, false), peer.hasMoved(11, true)]).toEqual([false, true, true]);
  peer.enter('barred');
  expect(peer.hasMoved(74, true)).toBe(false);
});
