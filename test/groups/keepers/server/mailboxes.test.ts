import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../../src/base/ids.ts';
import { Mailboxes } from '../../../../src/groups/keepers/server/mailboxes.ts';

const LIMITS = { maxWritten: 5, maxWaiting: 4, maxLetters: 8 };
const [ANN, BOB, CAT, MALLORY] = ['a', 'b', 'c', 'e'].map((digit) => digit.repeat(64)) as [
  PeerId,
  PeerId,
  PeerId,
  PeerId,
];

const textsFor = (letters: Mailboxes, to: PeerId): number[] => letters.for(to).map(({ bytes }) => bytes[0]!);

test('whoever writes too many letters to somebody pushes out their own, and not those of others', () => {
  const letters = new Mailboxes(LIMITS);
  letters.post(ANN, BOB, Uint8Array.of(1), 1);
  for (let i = 10; i < 20; i += 1) letters.post(MALLORY, BOB, Uint8Array.of(i), i);
  expect(textsFor(letters, BOB)).toEqual([1, 17, 18, 19]);
});

test('whoever writes too many letters to many loses the oldest ones', () => {
  const letters = new Mailboxes(LIMITS);
  letters.post(ANN, CAT, Uint8Array.of(1), 1);
  for (let i = 10; i < 20; i += 1) letters.post(MALLORY, [BOB, CAT, ANN][i % 3]!, Uint8Array.of(i), i);
  expect([BOB, CAT, ANN].flatMap((to) => textsFor(letters, to)).sort((a, b) => a - b)).toEqual([1, 15, 16, 17, 18, 19]);
});

test('a writer with too many letters keeps the only one for a device, however old it is', () => {
  const letters = new Mailboxes({ ...LIMITS, maxWaiting: 8 });
  letters.post(ANN, CAT, Uint8Array.of(1), 1);
  for (let i = 10; i < 20; i += 1) letters.post(ANN, BOB, Uint8Array.of(i), i);
  expect([CAT, BOB].map((to) => textsFor(letters, to))).toEqual([[1], [16, 17, 18, 19]]);
});

test('the numbers of letters never come again, also after a restart with none', () => {
  const { letter } = new Mailboxes(LIMITS).post(ANN, BOB, Uint8Array.of(1), 1_000);
  const { letter: next } = new Mailboxes(LIMITS).post(ANN, BOB, Uint8Array.of(2), 2_001);
  expect(next.number).toBeGreaterThan(letter.number);
});
