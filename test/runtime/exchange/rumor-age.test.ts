import { expect, test } from '@jest/globals';
import { encodeAge, isCompleteAge, msOfAge } from '../../../src/runtime/exchange/rumor-age.ts';
import { ageFlags, recordOf, RumorFrameWriter } from '../../../src/runtime/exchange/rumor-frame-format.ts';
import { bodyOf, idOf, settle, TestPeer } from './support/pair.ts';

const MINUTE = 60_000;

function open(...names: readonly string[]): TestPeer[] {
  return names.map((name) => {
    const peer = new TestPeer(name);
    peer.exchange.isPublic = true;
    peer.nowMs = 100 * MINUTE;
    return peer;
  });
}

function bring(from: TestPeer, to: TestPeer, text: string, age: number): void {
  const writer = new RumorFrameWriter();
  writer.rumor(recordOf(idOf(text), bodyOf(text)), 5 | ageFlags(age));
  to.exchange.receive(to.peerOf(from), writer.take(), to.nowMs);
}

/** A sender whose frames the test writes, so that it must get no Acks. */
function scripted(name: string, to: TestPeer): TestPeer {
  const from = new TestPeer(name);
  to.link(from, { isPal: false });
  to.isMute = true;
  return from;
}

const minutesOf = (peer: TestPeer, text: string): number =>
  Math.round((peer.nowMs - peer.exchange.birthOf(idOf(text))!.atMs) / MINUTE);

test.each([
  [-1, 0],
  [199, 100],
  [819_199, 819_100],
  [819_200, 13 * MINUTE],
  [Infinity, 8_191 * MINUTE],
])('an age of %d ms travels as %d', (ms, rounded) => {
  const ages = [encodeAge(ms, true), encodeAge(ms, false)];
  expect(ages.map((age) => [msOfAge(age), isCompleteAge(age), age < 2 ** 15])).toEqual([
    [rounded, true, true],
    [rounded, false, true],
  ]);
});

test.each([true, false])('ages survive a restart (from a checkpoint: %s)', (usesCheckpoint) => {
  const [bob] = open('bob') as [TestPeer];
  const ann = scripted('ann', bob);
  for (const minutes of [7, 0, 3]) bring(ann, bob, `${minutes}`, minutes && encodeAge(minutes * MINUTE, true));
  bob.turn();
  bob.exchange.checkpoint(1, Infinity);
  bob.turn();
  bob.restart({ usesCheckpoint });
  expect(['7', '0', '3'].map((text) => Math.abs(minutesOf(bob, text)))).toEqual([7, 0, 3]);
});

test('a stranger gets no rumor that was too old when it subscribed, and a pal gets all', () => {
  const [bob, cat, dan, eve] = open('bob', 'cat', 'dan', 'eve') as [TestPeer, TestPeer, TestPeer, TestPeer];
  bob.link(cat, { isPal: false });
  bob.link(dan);
  for (const peer of [bob, cat, dan, eve]) peer.nowMs += 20 * MINUTE;
  const ann = scripted('ann', bob);
  for (const minutes of [1, 45, 15, 2]) bring(ann, bob, `${minutes}`, encodeAge(minutes * MINUTE, true));
  bob.turn();
  bob.link(eve, { isPal: false });
  settle(bob, cat, dan, eve);
  expect([cat, dan, eve].map(({ heard }) => heard.join())).toEqual(['1,15,2', '1,45,15,2', '1,2']);
  expect(bob.exchange.unacknowledged(bob.exchange.last).size).toBe(0);
});

test('the lowest age of all copies counts, unless that copy has lost its age', () => {
  const [bob, cat] = open('bob', 'cat') as [TestPeer, TestPeer];
  bob.link(cat, { isPal: false });
  const [liar, old, ann] = ['liar', 'old', 'ann'].map((name) => scripted(name, bob)) as [TestPeer, TestPeer, TestPeer];
  bring(liar, bob, 'line', encodeAge(60 * MINUTE, true));
  bring(old, bob, 'line', 0);
  settle(bob, cat);
  expect([minutesOf(bob, 'line'), cat.heard]).toEqual([60, []]);
  bring(ann, bob, 'line', encodeAge(2 * MINUTE, true));
  settle(bob, cat);
  expect([minutesOf(bob, 'line'), cat.heard, minutesOf(cat, 'line')]).toEqual([2, ['line'], 2]);
});

test('under `pass`, an age leaves in whole minutes, and the disk has none', () => {
  const [bob, cat] = open('bob', 'cat') as [TestPeer, TestPeer];
  bob.exchange.isDiscreet = true;
  bob.link(cat, { isPal: false });
  bring(scripted('ann', bob), bob, 'line', encodeAge(1.9 * MINUTE, true));
  bob.turn();
  expect(cat.exchange.birthOf(idOf('line'))).toEqual({ atMs: cat.nowMs - MINUTE, isComplete: false });
  bob.restart();
  expect(bob.exchange.parts.log.rumors.ages.some(Boolean)).toBe(false);
});
