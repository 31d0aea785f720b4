import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../src/base/ids.ts';
import { MAX_STATIC_KEYS, TwinDetector } from '../../../src/transport/link-core/twin-detector.ts';

const peer = 'ann' as PeerId;
const OTHERS = 'bcdefghijklmnopqrstuvwxyz'.slice(0, MAX_STATIC_KEYS);

test.each([
  ['reconnects', 'aaa', '...'],
  ['restarts', 'abbc', '....'],
  ['takes turns with a twin', 'abab', '..!!'],
  ['takes turns with two', 'abcabc', '...!!!'],
  ['goes on after its twin has stopped', 'abaaac', '..!...'],
  ['returns after more keys than are remembered', `a${OTHERS}a`, '.'.repeat(MAX_STATIC_KEYS + 2)],
])('the detector marks the right connections of a peer that %s', (_, keys, expected) => {
  const detector = new TwinDetector(10);
  const marks = [...keys].map((staticKey, at) => detector.note({ peer, staticKey, connection: at, newest: at }));
  expect(marks.map((isTwin) => (isTwin ? '!' : '.')).join('')).toBe(expected);
});

test('a handshake of the earlier process that ends after one of its successor proves no twin', () => {
  const detector = new TwinDetector(10);
  const handshakes = [
    { staticKey: 'old', connection: 1, newest: 1 },
    { staticKey: 'new', connection: 3, newest: 3 },
    { staticKey: 'old', connection: 2, newest: 3 },
    { staticKey: 'new', connection: 4, newest: 4 },
  ];
  expect(handshakes.filter((one) => detector.note({ peer, ...one }))).toEqual([]);
});

test('a twin is told although its connection began before the other was found out', () => {
  const detector = new TwinDetector(10);
  const handshakes = [
    { staticKey: 'a', connection: 1, newest: 1 },
    { staticKey: 'b', connection: 2, newest: 2 },
    { staticKey: 'a', connection: 3, newest: 4 },
    { staticKey: 'b', connection: 4, newest: 4 },
  ];
  expect(handshakes.map((one) => detector.note({ peer, ...one }))).toEqual([false, false, true, true]);
});
