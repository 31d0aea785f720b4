/** Recovery of a topic's log from a journal that was truncated. */
import { expect, test } from '@jest/globals';
import { apart, idOf, settle, TestPeer } from './support/pair.ts';

test.each([
  ['follow a newer rumor in the journal', ['newer']],
  ['are all that the journal has', []],
])('a restart keeps 200 rumors that were copied forward, and %s', (_, newer) => {
  const [ann, bob] = apart();
  const lines = Array.from({ length: 200 }, (_, i) => `line ${i}`);
  for (const line of lines) ann.publish(line);
  ann.turn();
  const dropped = ann.disk.length;
  for (const line of newer) ann.publish(line);
  ann.turn();
  ann.exchange.saveAllCursors();
  for (let number = 1; number <= lines.length; number += 1) ann.exchange.rewrite(number);
  ann.turn();
  ann.keepParts(ann.disk.length - dropped);

  ann.restart();
  ann.link(bob);
  settle(ann, bob);
  expect(bob.heard).toEqual([...lines, ...newer]);
});

test('a restart gives the rumors after a withdrawn one the numbers that they had', () => {
  const ann = new TestPeer('ann');
  ann.publish('withdrawn');
  ann.exchange.withdraw(idOf('withdrawn'));
  ann.publish('kept');
  ann.turn();
  ann.restart();
  expect(ann.exchange.last).toBe(2);
});

test.each([
  ['the millisecond', false, [0, 1, 1, 2]],
  ['the end of the first second of the hour, under proxy passing', true, [2, 2, 2, 2]],
])('a restart knows when a rumor came to %s', (_, isDiscreet, expected) => {
  const ann = new TestPeer('ann');
  ann.exchange.isDiscreet = isDiscreet;
  for (const nowMs of [5_200, 5_400]) {
    ann.nowMs = nowMs;
    ann.publish(`at ${nowMs}`);
    ann.turn();
  }
  ann.restart();
  expect([5_199, 5_200, 5_399, 5_400].map((atMs) => ann.exchange.parts.log.rumors.lastUntil(atMs))).toEqual(expected);
});

test.each([
  ['a stranger has left', false, false],
  ['a stranger has left at a restart', false, true],
  ['a pal was dropped', true, false],
])('a restart does not credit a new pal with the rumors of her column from before %s', (_, isPal, restarts) => {
  const [ann, bob, cat] = [new TestPeer('ann'), new TestPeer('bob'), new TestPeer('cat')];
  bob.link(ann, { isPal });
  ann.publish('of ann');
  settle(ann, bob);
  const { column } = bob.peerOf(ann);
  if (restarts) bob.restart();
  bob.cut(ann);
  bob.exchange.setPal('ann', false);
  bob.link(cat);
  expect(bob.peerOf(cat).column).toBe(column);
  // This rumor precedes Cat's first cursor in the journal.
  cat.publish('of cat');
  settle(cat, bob);

  bob.restart();
  const { peers, log } = bob.exchange.parts;
  const senders = [1, 2].map((number) => peers.senderOf(log.rumors.source[log.rumors.slotOf(number)] ?? 0)?.id);
  expect(senders).toEqual([undefined, 'cat']);
});

test('a dropped pal is the sender of no rumor in a log that has wrapped', () => {
  const [ann, bob] = [new TestPeer('ann'), new TestPeer('bob', { maxRumors: 64 })];
  bob.link(ann);
  for (let i = 0; i < 100; i += 1) {
    ann.publish(`line ${i}`);
    settle(ann, bob);
  }
  const { source } = bob.exchange.parts.log.rumors;
  const [anns] = source;
  expect(anns).toBe(bob.peerOf(ann).column + 1);
  bob.cut(ann);
  bob.exchange.setPal('ann', false);
  expect(source).not.toContain(anns);
});
