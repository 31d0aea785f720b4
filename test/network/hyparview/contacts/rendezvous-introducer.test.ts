import { expect, test } from '@jest/globals';
import { RendezvousIntroducer } from '../../../../src/network/hyparview/contacts/rendezvous-introducer.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import { peerOf } from '../peers.ts';

/** Everything that each peer hears, by number. */
function heard(introductions: RendezvousIntroducer): Record<number, number[]> {
  const all: Record<number, number[]> = {};
  for (let next = introductions.next(); next.length > 0; next = introductions.next())
    for (const { to, about } of next) all[numberOf(to)] = [...(all[numberOf(to)] ?? []), ...about.map(numberOf)];
  return all;
}

const numberOf = (peer: PeerId): number => parseInt(peer, 16);

function seekers(...numbers: number[]): RendezvousIntroducer {
  const introductions = new RendezvousIntroducer();
  for (const number of numbers) introductions.seeks(peerOf(number), { isDialable: true, isPal: false });
  return introductions;
}

// test/rules.md#introductions
test('each peer that can be dialled hears of those who came before it', () => {
  expect(heard(seekers(1, 2, 3))).toEqual({ 2: [1], 3: [1, 2] });
});

test('a newcomer hears of eight others at a time, the earliest first', () => {
  const introductions = seekers(...Array.from({ length: 10 }, (_, n) => n + 1));
  heard(introductions);
  introductions.seeks(peerOf(11), { isDialable: true, isPal: false });
  expect(introductions.next()).toEqual([{ to: peerOf(11), about: [1, 2, 3, 4, 5, 6, 7, 8].map(peerOf) }]);
  expect(introductions.next()).toEqual([{ to: peerOf(11), about: [9, 10].map(peerOf) }]);
  expect(introductions.next()).toEqual([]);
});

test('one that nobody can dial also hears of those who come later, and nobody hears of it', () => {
  const introductions = seekers(1);
  introductions.seeks(peerOf(2), { isDialable: false, isPal: false });
  expect(heard(introductions)).toEqual({ 2: [1] });
  introductions.seeks(peerOf(3), { isDialable: true, isPal: false });
  expect(heard(introductions)).toEqual({ 2: [3], 3: [1] });
});

test('strangers do not hear of our pals, and pals do not hear of strangers', () => {
  const introductions = seekers(1, 2);
  for (const pal of [3, 4]) introductions.seeks(peerOf(pal), { isDialable: true, isPal: true });
  expect(heard(introductions)).toEqual({ 2: [1], 4: [3] });
});

test('whoever seeks again, for another topic, hears of all others again', () => {
  const introductions = seekers(1, 2, 3);
  heard(introductions);
  introductions.seeks(peerOf(1), { isDialable: true, isPal: false });
  expect(heard(introductions)).toEqual({ 1: [2, 3] });
});

test('nobody hears of a peer that has left', () => {
  const introductions = seekers(1, 2);
  introductions.left(peerOf(1));
  introductions.seeks(peerOf(3), { isDialable: true, isPal: false });
  expect(heard(introductions)).toEqual({ 3: [2] });
});

test('a seeker with tags and a blind one hear of each other, and two with tags do not', () => {
  const introductions = seekers(1);
  for (const page of [2, 3]) introductions.seeks(peerOf(page), { isDialable: true, isPal: false, hasTags: true });
  introductions.seeks(peerOf(4), { isDialable: true, isPal: false });
  expect(heard(introductions)).toEqual({ 2: [1], 3: [1], 4: [1, 2, 3] });
});

test('a seeker at another instance is named, and told nothing', () => {
  const introductions = seekers(1);
  introductions.seeks(peerOf(2), { isDialable: true, isPal: false, isElsewhere: true });
  introductions.seeks(peerOf(3), { isDialable: true, isPal: false });
  expect(heard(introductions)).toEqual({ 3: [1, 2] });
});
