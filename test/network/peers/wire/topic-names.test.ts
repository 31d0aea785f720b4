/** The names of topics in messages: what a peer can learn from them, and do with them. */
import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../../src/base/ids.ts';
import { MAX_PEERS, nameOf, TopicNames } from '../../../../src/network/peers/wire/topic-names.ts';

const [ANN, BOB, EVE] = ['a', 'b', 'e'].map((digit) => digit.repeat(64)) as [PeerId, PeerId, PeerId];
const [CHAT, NOTES] = ['1'.repeat(64), '2'.repeat(64)] as [string, string];

test('the name of a topic is half an HMAC-SHA-256 of the ids of its sender and its receiver, with the topic as the key', () => {
  expect(nameOf(CHAT, ANN, BOB)).toBe('7875edf90ef612669fb0f12284fcef92');
});

test('names differ for each topic, sender and receiver, so that a friend of two people cannot tell whether they share a topic', () => {
  const names = [
    nameOf(CHAT, ANN, EVE),
    nameOf(CHAT, BOB, EVE),
    nameOf(CHAT, EVE, ANN),
    nameOf(CHAT, EVE, BOB),
    nameOf(NOTES, ANN, EVE),
  ];
  expect(new Set(names).size).toBe(5);
});

test('a name is recognised by a node that runs the topic, also if it began later, and by no other', () => {
  const running = [NOTES];
  const [ann, bob] = [new TopicNames(ANN, () => [CHAT]), new TopicNames(BOB, () => running)];
  expect(bob.read(ANN, ann.of(BOB, CHAT))).toBeUndefined();
  running.push(CHAT);
  expect(bob.read(ANN, ann.of(BOB, CHAT))).toBe(CHAT);
  expect(bob.read(ANN, CHAT)).toBeUndefined();
});

test('a name means nothing to its sender, except as the answer of a peer that does not know the topic', () => {
  const ann = new TopicNames(ANN, () => [CHAT]);
  const name = ann.of(EVE, CHAT);
  expect([ann.read(EVE, name), ann.returned(EVE, name), ann.returned(BOB, name)]).toEqual([undefined, CHAT, undefined]);
});

test('names for peers that we only try to reach do not pile up', () => {
  const ann = new TopicNames(ANN, () => [CHAT]);
  const name = ann.of(EVE, CHAT);
  for (let n = 1; n <= MAX_PEERS; n += 1) ann.of(n.toString(16).padStart(64, '0') as PeerId, CHAT);
  expect(ann.returned(EVE, name)).toBeUndefined();
});
