/** A link keeps the order of its sender's log, although it offers some rumors and pushes others. */
import { expect, test } from '@jest/globals';
import { MAX_EARLY_BYTES, ORDER_WAIT_MS, REQUEST_WINDOW_BYTES } from '../../../src/runtime/exchange/reorder-buffer.ts';
import { apart, settle, TestPeer } from './support/pair.ts';

const heardBy = ({ heard }: TestPeer): readonly string[] => heard.map((text) => text.trimEnd());

/** Ann has just offered the returning Bob a line from his backlog. */
function offered(): readonly [TestPeer, TestPeer] {
  const [ann, bob] = apart({ maxBytes: 2 * MAX_EARLY_BYTES });
  ann.publish('first'.padEnd(200), 2);
  ann.turn();
  ann.restart();
  ann.link(bob);
  ann.turn();
  return [ann, bob];
}

test('a pushed line waits for an offered one, and is not sent again', () => {
  const [ann, bob] = offered();
  ann.publish('second');
  settle(ann, bob);
  expect([heardBy(bob), ann.peerOf(bob).sending.sent]).toEqual([['first', 'second'], 3]);
});

test('a forwarder keeps the order of a line that it has requested and one that was pushed', () => {
  const [ann, bob] = offered();
  const cat = new TestPeer('cat');
  bob.link(cat);
  ann.publish('second', 2);
  settle(ann, bob, cat);
  expect(heardBy(cat)).toEqual(['first', 'second']);
});

test('a line that waits is not acknowledged, so it comes again after a crash', () => {
  const [ann, bob] = offered();
  ann.publish('second');
  ann.turn();
  settle(bob);
  bob.restart();
  ann.link(bob);
  settle(ann, bob);
  expect(heardBy(bob)).toEqual(['first', 'second']);
});

test('early lines that exceed the buffer are requested again, and keep their order', () => {
  const [ann, bob] = offered();
  const lines = ['a', 'b', 'c', 'd', 'e'];
  for (const line of lines) ann.publish(line.padEnd(MAX_EARLY_BYTES / 4));
  ann.publish('short');
  settle(ann, bob);
  expect([heardBy(bob), bob.events]).toEqual([['first', ...lines, 'short'], []]);
  expect(ann.peerOf(bob).sending.sent).toBe(8 + 2);
});

test('a line that never comes holds up only its own sender, for a minute, and then the app is told', () => {
  const [ann, bob] = offered();
  const cat = new TestPeer('cat');
  cat.link(bob);
  bob.isMute = true;
  ann.publish('second');
  cat.publish('other');
  for (const one of [ann, cat, bob]) one.turn();
  bob.nowMs += ORDER_WAIT_MS - 1;
  expect([bob.turn(), bob.heard, bob.events]).toEqual([1, ['other'], []]);
  settle(bob);
  expect([bob.heard, bob.events]).toEqual([['other', 'second'], ['1 of ann overtaken']]);
});

test('a line that its sender has lost holds up nothing', () => {
  const [ann, bob] = offered();
  ann.publish('second');
  ann.turn();
  ann.keepParts(1);
  settle(ann, bob);
  expect([bob.heard, bob.events]).toEqual([['second'], ['missed 1 of ann']]);
});

test('a line that its sender has lost since the Offer holds up later ones until the outbox is read', () => {
  const [ann, bob] = offered();
  ann.publish('second');
  ann.turn();
  ann.keepParts(1);
  bob.outboxes = 'unread';
  settle(ann, bob);
  expect(bob.heard).toEqual([]);
  bob.outboxes = 'read';
  settle(bob);
  expect(bob.heard).toEqual(['second']);
});

test.each(['read', 'unread'] as const)('a line that is in no %s outbox yet is reported as overtaken', (outboxes) => {
  const [ann, bob] = apart();
  const { peers } = ann.exchange;
  ann.link(bob);
  settle(ann, bob);
  peers.readsOutbox = () => true;
  peers.get('bob')!.losses.leaveToOutbox(new Uint8Array(16).fill(1));
  ann.publish('second');
  bob.outboxes = outboxes;
  settle(ann, bob);
  bob.outboxes = 'read';
  settle(bob);
  expect([bob.heard, bob.events]).toEqual([['second'], ['1 of ann overtaken']]);
});

test('behind a line that another peer is slow to bring, a large backlog is requested one window at a time', () => {
  const [ann, bob] = offered();
  const cat = new TestPeer('cat');
  const lines = Array.from({ length: 20 }, (_, at) => `${at}`);
  cat.link(bob);
  cat.cut(bob);
  cat.publish('first'.padEnd(200));
  for (const line of lines) {
    cat.publish(line.padEnd(REQUEST_WINDOW_BYTES / 4));
    cat.turn();
  }
  cat.restart();
  cat.link(bob);
  for (const one of [cat, bob, cat, bob, cat]) one.turn();
  expect([bob.heard, cat.peerOf(bob).sending.sent]).toEqual([[], 21 + 4]);
  settle(ann, bob, cat);
  expect([heardBy(bob), cat.peerOf(bob).sending.sent]).toEqual([['first', ...lines], 21 + 20]);
});
