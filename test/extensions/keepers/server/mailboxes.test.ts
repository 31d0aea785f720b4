import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../../src/base/ids.ts';
import { Mailboxes } from '../../../../src/extensions/keepers/server/mailboxes.ts';

const LIMITS = { maxWritten: 5, maxWaiting: 4, maxItems: 8 };
const [ANN, BOB, CAT, MALLORY] = ['a', 'b', 'c', 'e'].map((digit) => digit.repeat(64)) as [
  PeerId,
  PeerId,
  PeerId,
  PeerId,
];

const textsFor = (boxes: Mailboxes, to: PeerId): number[] => boxes.for(to).map(({ bytes }) => bytes[0]!);

test('whoever writes too many sealed boxes to somebody pushes out their own, and not those of others', () => {
  const boxes = new Mailboxes(LIMITS);
  boxes.post(ANN, BOB, Uint8Array.of(1), 1);
  for (let i = 10; i < 20; i += 1) boxes.post(MALLORY, BOB, Uint8Array.of(i), i);
  expect(textsFor(boxes, BOB)).toEqual([1, 17, 18, 19]);
});

test('whoever writes too many sealed boxes to many loses the oldest ones', () => {
  const boxes = new Mailboxes(LIMITS);
  boxes.post(ANN, CAT, Uint8Array.of(1), 1);
  for (let i = 10; i < 20; i += 1) boxes.post(MALLORY, [BOB, CAT, ANN][i % 3]!, Uint8Array.of(i), i);
  expect([BOB, CAT, ANN].flatMap((to) => textsFor(boxes, to)).sort((a, b) => a - b)).toEqual([1, 15, 16, 17, 18, 19]);
});

test('a writer with too many sealed boxes keeps the only one for a device, however old it is', () => {
  const boxes = new Mailboxes({ ...LIMITS, maxWaiting: 8 });
  boxes.post(ANN, CAT, Uint8Array.of(1), 1);
  for (let i = 10; i < 20; i += 1) boxes.post(ANN, BOB, Uint8Array.of(i), i);
  expect([CAT, BOB].map((to) => textsFor(boxes, to))).toEqual([[1], [16, 17, 18, 19]]);
});

test('the numbers of sealed boxes never come again, also after a restart with none', () => {
  const { item } = new Mailboxes(LIMITS).post(ANN, BOB, Uint8Array.of(1), 1_000);
  const { item: next } = new Mailboxes(LIMITS).post(ANN, BOB, Uint8Array.of(2), 2_001);
  expect(next.number).toBeGreaterThan(item.number);
});
