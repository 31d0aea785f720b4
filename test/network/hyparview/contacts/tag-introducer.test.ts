// test/rules.md#introductions
import { expect, test } from '@jest/globals';
import { seededRandom } from '../../../../src/base/random.ts';
import { MAX_ANSWERS, TagIntroducer } from '../../../../src/network/hyparview/contacts/tag-introducer.ts';
import { peerOf } from '../peers.ts';

const [CHESS, GO] = [70, 80];
const numberOf = (peer: string): number => parseInt(peer, 16);
const range = (from: number, count: number): number[] => Array.from({ length: count }, (_, at) => from + at);

class Relay {
  readonly introducer = new TagIntroducer(seededRandom(1));

  /** @returns who is told of whom, under which tag */
  seek(
    peer: number,
    member: number[],
    { leaf = [] as number[], again = [] as number[], isDialable = true, isElsewhere = false } = {},
  ): [to: number, tag: number, about: number[]][] {
    this.introducer.seeks(peerOf(peer), { member, leaf, again }, isDialable, isElsewhere);
    return this.introducer.take().map(({ to, tag, about }) => [numberOf(to), tag, about.map(numberOf)]);
  }
}

test('a seeker is told of the earlier members of its own topics, and of nobody else', () => {
  const relay = new Relay();
  expect([relay.seek(1, [CHESS]), relay.seek(2, [GO])]).toEqual([[], []]);
  expect(relay.seek(3, [CHESS])).toEqual([[3, CHESS, [1]]]);
});

test('in a large topic, it is told of eight, of whom the last is the oldest', () => {
  const relay = new Relay();
  for (const peer of range(1, 50)) relay.seek(peer, [CHESS]);
  const answers = [51, 52].map((peer) => relay.seek(peer, [CHESS]));
  expect(answers.map((answer) => answer.map(([, , about]) => [new Set(about).size, about.at(-1)]))).toEqual([
    [[8, 1]],
    [[8, 1]],
  ]);
  expect(answers[0]![0]![2]).not.toEqual(answers[1]![0]![2]);
});

test('a repeated Seek is answered only for a new topic, and for one that it asks for again', () => {
  const relay = new Relay();
  relay.seek(1, [CHESS, GO]);
  relay.seek(2, [CHESS]);
  expect(relay.seek(2, [CHESS, GO])).toEqual([[2, GO, [1]]]);
  expect(relay.seek(2, [CHESS, GO], { again: [CHESS, 9] })).toEqual([[2, CHESS, [1]]]);
});

test('nobody is told of one who has left the topic or the relay, and asking again then gets an empty answer', () => {
  const relay = new Relay();
  for (const peer of [1, 2, 3]) relay.seek(peer, [CHESS]);
  relay.seek(1, [GO]);
  relay.introducer.left(peerOf(2));
  expect(relay.seek(3, [CHESS], { again: [CHESS] })).toEqual([[3, CHESS, []]]);
});

test.each([
  { who: 'a leaf', member: [], more: { leaf: [CHESS] } },
  { who: 'a member that cannot be dialled', member: [CHESS], more: { isDialable: false } },
])('$who is named to nobody, and is told of the next eight members', ({ member, more }) => {
  const relay = new Relay();
  relay.seek(100, member, more);
  const told = range(1, 12).flatMap((peer) => relay.seek(peer, [CHESS]));
  expect(told.filter(([to]) => to === 100).flatMap(([, , about]) => about)).toEqual(range(1, 8));
  expect(told.flatMap(([, , about]) => about)).not.toContain(100);
});

test('a member that becomes dialable is named to those who wait', () => {
  const relay = new Relay();
  for (const peer of [1, 2]) relay.seek(peer, [CHESS], { isDialable: false });
  expect(relay.seek(2, [CHESS])).toEqual([[1, CHESS, [2]]]);
});

test('a member is told of a later one at another instance, which may not know of it', () => {
  const relay = new Relay();
  relay.seek(1, [CHESS]);
  expect(relay.seek(2, [CHESS], { isElsewhere: true })).toEqual([[1, CHESS, [2]]]);
  expect(relay.seek(3, [CHESS])).toEqual([[3, CHESS, [2, 1]]]);
});

test('a seeker of many topics gets a bounded number of answers in each round, and all in the end', () => {
  const relay = new Relay();
  const tags = range(1, 2 * MAX_ANSWERS + 1);
  relay.seek(1, tags);
  const counts = [relay.seek(2, tags).length];
  while (relay.introducer.isBusy) {
    relay.introducer.round();
    counts.push(relay.introducer.take().length);
  }
  expect(counts).toEqual([MAX_ANSWERS, MAX_ANSWERS, 1, 0]);
});

test('a blind seeker is announced to one member of each topic, eight in a round', () => {
  const relay = new Relay();
  for (const peer of range(0, 30)) relay.seek(1 + peer, [peer % 10]);
  relay.introducer.announce(peerOf(99));
  const rounds = range(0, 3).map(() => relay.introducer.round().map(({ to }) => numberOf(to)));
  expect(rounds).toEqual([range(1, 8), [9, 10], []]);
  expect(relay.introducer.isBusy).toBe(false);
});
