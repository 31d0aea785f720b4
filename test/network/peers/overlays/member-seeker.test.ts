import { describe, expect, test } from '@jest/globals';
import type { PeerId } from '../../../../src/base/ids.ts';
import { seededRandom } from '../../../../src/base/random.ts';
import { MAX_TAGS } from '../../../../src/network/hyparview/contacts/tag-introducer.ts';
import type { RelayStanding } from '../../../../src/network/peers/connections/connection-manager-types.ts';
import { MemberSeeker, tagOf, type SoughtOverlay } from '../../../../src/network/peers/overlays/member-seeker.ts';
import type { Seek, Strangers } from '../../../../src/network/peers/overlays/overlay-codec.ts';
import { ManualClock } from '../../../support/clock.ts';
import { contactOf, peerOf } from '../../hyparview/peers.ts';

const HOST = peerOf(100);
const [CHESS, GO] = [peerOf(201), peerOf(202)];

/** A seeker with one host, and the topic `CHESS`. */
class Stage {
  readonly clock = new ManualClock();
  readonly topics = new Map<string, SoughtOverlay>();
  readonly seeks: Seek[] = [];
  readonly met: PeerId[] = [];
  readonly confirmed: string[] = [];
  readonly probed: PeerId[] = [];
  readonly introduced: [topic: string, members: PeerId[]][] = [];
  readonly seeker = new MemberSeeker({
    clock: this.clock,
    random: seededRandom(1),
    topics: () => this.topics,
    hosts: () => [HOST],
    standingAt: () => this.standing,
    send: (_, seek) => this.seeks.push(seek),
  });
  standing: RelayStanding;

  constructor(standing: RelayStanding) {
    this.standing = standing;
    this.open(CHESS);
  }

  open(topic: string, { isLeaf = false, isAlone = true } = {}): void {
    this.topics.set(topic, {
      isLeaf,
      isAlone,
      confirmed: () => this.confirmed.push(topic),
      meet: ({ peer }) => this.met.push(peer),
      probe: ({ peer }) => this.probed.push(peer),
      introduced: (_, contacts) => this.introduced.push([topic, contacts.map(({ peer }) => peer)]),
    });
    this.seeker.seekAnew(topic);
  }

  tell(numbers: number[], more: Partial<Strangers> = {}): string | undefined {
    return this.seeker.told(HOST, { type: 'Strangers', ...more, contacts: numbers.map(contactOf) });
  }
}

function asked(standing: RelayStanding = 'other'): Stage {
  const stage = new Stage(standing);
  stage.clock.advance(3_000);
  return stage;
}

describe('a blind search', () => {
  test('a host is asked once for several topics that open together, and again for a later one', () => {
    const stage = new Stage('other');
    for (let i = 0; i < 3; i += 1) stage.seeker.seekAnew();
    stage.clock.advance(1_000);
    stage.seeker.seek();
    stage.clock.advance(1_000);
    expect(stage.seeks).toEqual([{ type: 'Seek' }]);
    stage.open(GO);
    stage.clock.advance(1_000);
    expect(stage.seeks).toEqual([{ type: 'Seek' }, { type: 'Seek' }]);
  });

  test('a host may still answer when another topic opens', () => {
    const stage = asked();
    stage.seeker.seekAnew();
    expect(stage.tell([1])).toBe(undefined);
    stage.clock.advance(1_000);
    expect(stage.met).toEqual([peerOf(1)]);
  });

  test('we try nobody whom an unasked peer names', () => {
    const stage = new Stage('other');
    expect(stage.tell([1])).toBe('unasked-strangers');
    stage.clock.advance(10_000);
    expect([stage.met, stage.seeker.introduces(HOST)]).toEqual([[], false]);
  });

  // test/rules.md#introductions
  test('strangers are tried one after another, and at most 64 wait', () => {
    const stage = asked();
    const named = (from: number): number[] => Array.from({ length: 8 }, (_, n) => from + n);
    const ignored = Array.from({ length: 9 }, (_, n) => stage.tell(named(8 * n)));
    expect(ignored).toEqual([...Array(8).fill(undefined), 'too-many-strangers']);
    stage.clock.advance(500);
    expect(stage.met).toEqual([0, 1].map(peerOf));
    stage.clock.advance(60_000);
    expect(stage.met).toHaveLength(64);
    stage.seeker.seekAnew();
    stage.seeker.close();
    expect(stage.clock.timers).toBe(0);
  });

  test('a stranger whose dial fails is tried three times, and one who answers only once', () => {
    const stage = asked();
    stage.tell([1, 2]);
    for (let seconds = 0; seconds < 300; seconds += 5) {
      stage.clock.advance(5_000);
      stage.seeker.dialFailed(peerOf(1));
    }
    expect(stage.met).toEqual([1, 2, 1, 1].map(peerOf));
  });

  test('a stranger that came later is probed, however many neighbours there are', () => {
    const stage = asked('relay');
    stage.tell([1], { later: true });
    stage.clock.advance(1_000);
    expect([stage.met, stage.probed]).toEqual([[], [peerOf(1)]]);
  });
});

// test/rules.md#introductions
describe('a search at a relay', () => {
  const [chess, go] = [tagOf(CHESS, HOST), tagOf(GO, HOST)];
  const seek = (member: number[], leaf: number[] = [], again: number[] = []): Seek => ({
    type: 'Seek',
    tags: { member, leaf, again },
  });

  test('the first Seek goes at once, and later ones a second apart', () => {
    const stage = new Stage('relay');
    stage.clock.advance(0);
    stage.open(GO, { isLeaf: true });
    stage.clock.advance(999);
    expect(stage.seeks).toEqual([seek([chess])]);
    stage.clock.advance(60_000);
    expect(stage.seeks).toEqual([seek([chess]), seek([chess], [go])]);
    expect(stage.clock.timers).toBe(0);
  });

  test.each([
    { standing: 'relay', sent: seek([chess]) },
    { standing: 'other', sent: { type: 'Seek' } },
  ] as const)('no Seek goes while a reservation opens, at a host that turns out as $standing', ({ standing, sent }) => {
    const stage = asked('reserving');
    expect(stage.seeks).toEqual([]);
    stage.standing = standing;
    stage.clock.advance(1_000);
    expect(stage.seeks).toEqual([sent]);
  });

  test('a topic has another tag at each host', () => {
    expect(tagOf(CHESS, peerOf(101))).not.toBe(chess);
  });

  test('members go to the topic of their tag alone, and at once', () => {
    const stage = new Stage('relay');
    stage.open(GO);
    stage.clock.advance(0);
    stage.tell([1, 2], { tag: go });
    stage.tell([3], { tag: 7 });
    expect(stage.introduced).toEqual([[GO, [1, 2].map(peerOf)]]);
    stage.clock.advance(10_000);
    expect(stage.met).toEqual([]);
  });

  test('a relay that reads tags is asked again, and learns that the last topic has closed', () => {
    const stage = asked('relay');
    stage.tell([], { byTag: true });
    stage.seeker.update(CHESS);
    stage.clock.advance(3_000);
    stage.topics.clear();
    stage.seeker.update();
    stage.clock.advance(3_000);
    expect(stage.seeks).toEqual([seek([chess]), seek([chess], [], [chess]), seek([])]);
  });

  test('a relay of 0.11 gets neither, since it would name all its users each time', () => {
    const stage = asked('relay');
    stage.tell([]);
    stage.seeker.update(CHESS);
    stage.seeker.seek();
    stage.clock.advance(60_000);
    expect(stage.seeks).toHaveLength(1);
  });

  test('with too many topics, a Seek still has tags, first those of topics without a neighbour', () => {
    const stage = new Stage('relay');
    for (let n = 0; n < MAX_TAGS; n += 1) stage.open(peerOf(1_000 + n), { isAlone: false });
    stage.open(GO);
    stage.clock.advance(0);
    expect(stage.seeks[0]?.tags?.member).toHaveLength(MAX_TAGS);
    expect(stage.seeks[0]?.tags?.member.slice(0, 2).toSorted()).toEqual([chess, go].toSorted());
  });

  test.each([true, false])('beyond the bound, each topic gets its turn. They are alone: %s', (isAlone) => {
    const stage = new Stage('relay');
    for (let n = 0; n < MAX_TAGS + 40; n += 1) stage.open(peerOf(1_000 + n), { isAlone });
    stage.open(GO, { isAlone: false });
    stage.clock.advance(0);
    stage.tell([], { byTag: true });
    for (let second = 0; second < 600; second += 1) stage.clock.advance(1_000);
    expect(new Set(stage.seeks.flatMap(({ tags }) => tags?.member ?? [])).size).toBe(stage.topics.size);
    expect(stage.seeks.length).toBeLessThan(20);
  });
});
