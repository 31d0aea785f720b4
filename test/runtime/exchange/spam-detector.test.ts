/** Which strangers are of no use. Each node here refuses what begins with "invalid", and sends it all the same. */
import { describe, expect, test } from '@jest/globals';
import { RumorFrameWriter, recordOf } from '../../../src/runtime/exchange/rumor-frame-format.ts';
import { bodyOf, idOf, settle, TestPeer } from './support/pair.ts';

const ann = (): TestPeer => new TestPeer('ann', { maxRumors: 4_096 });

/** The peer connects, and publishes. @returns whether ann finds it useless */
function says(at: TestPeer, name: string, texts: readonly string[]): boolean {
  const peer = new TestPeer(name, { maxRumors: 4_096 });
  at.link(peer, { isPal: false });
  for (const text of texts) peer.publish(text);
  settle(peer, at);
  const isUseless = at.exchange.isUseless(at.peerOf(peer));
  at.cut(peer);
  return isUseless;
}

const many = (count: number, what: string): string[] => Array.from({ length: count }, (_, n) => `${what} ${n}`);

// test/rules.md#useless
describe('a stranger whose rumors our app refuses', () => {
  test.each([
    [63, 0, false],
    [64, 0, true],
    [100, 99, true],
    [100, 100, false],
  ])('%i refused rumors and %i others make it useless: %p', (refused, others, expected) => {
    expect(says(ann(), 'eve', [...many(refused, 'invalid'), ...many(others, 'fine')])).toBe(expected);
  });

  test('it is useless also after more valid rumors of others than we look back at', () => {
    const at = ann();
    expect(says(at, 'bob', many(1_100, 'fine'))).toBe(false);
    expect(says(at, 'eve', many(64, 'invalid'))).toBe(true);
  });

  test('it is not, if another one brings the same: then our app is the older one, and stays so', () => {
    const at = ann();
    const [bob, cat] = [new TestPeer('bob'), new TestPeer('cat')];
    for (const peer of [bob, cat]) {
      at.link(peer, { isPal: false });
      for (const text of many(100, 'invalid')) peer.publish(text);
    }
    settle(bob, cat, at);
    expect([bob, cat].map((peer) => at.exchange.isUseless(at.peerOf(peer)))).toEqual([false, false]);
    expect(says(at, 'dan', [...many(100, 'invalid'), ...many(300, 'invalid of dan')])).toBe(false);
  });

  test('our app is also the older one if the other peer comes when the first is gone', () => {
    const at = ann();
    expect(says(at, 'bob', many(100, 'invalid'))).toBe(true);
    expect(says(at, 'cat', many(100, 'invalid'))).toBe(false);
    expect(says(at, 'dan', many(100, 'invalid of dan'))).toBe(false);
  });

  test('an older app still finds those useless who do not have what several others bring', () => {
    const at = ann();
    const [bob, cat, eve] = [new TestPeer('bob'), new TestPeer('cat'), new TestPeer('eve')];
    for (const peer of [bob, cat, eve]) {
      at.link(peer, { isPal: false });
      for (const text of many(100, peer === eve ? 'invalid of eve' : 'invalid')) peer.publish(text);
    }
    settle(bob, cat, eve, at);
    expect([bob, cat, eve].map((peer) => at.exchange.isUseless(at.peerOf(peer)))).toEqual([false, false, true]);
  });

  test('a peer that comes back is not another one', () => {
    const at = ann();
    expect(says(at, 'eve', many(100, 'invalid'))).toBe(true);
    expect(says(at, 'eve', many(100, 'invalid'))).toBe(false);
    expect(says(at, 'eve', many(100, 'invalid, and more'))).toBe(true);
  });
});

test.each([
  ['one that sends the same rumors over and over is useless', 20, true],
  ['one that offers a rumor, gives it, and offers it twice with a longer reach is not', 4, false],
])('%s', (_what, times, expected) => {
  const [at, eve] = [ann(), new TestPeer('eve')];
  at.link(eve, { isPal: false });
  expect(at.exchange.isUseless(at.peerOf(eve))).toBe(false);
  const writer = new RumorFrameWriter();
  for (let n = 0; n < 300; n += 1) {
    const text = `fine ${n}`;
    for (let i = 0; i < times; i += 1) writer.rumor(recordOf(idOf(text), bodyOf(text)), 1);
    at.exchange.receive(at.peerOf(eve), writer.take().slice(), at.nowMs);
  }
  expect(at.exchange.isUseless(at.peerOf(eve))).toBe(expected);
});
