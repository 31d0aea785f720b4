/** Whom a node dials, when, and how. Each test is a story: what happens, and what the node then does. */
import { describe, expect, test } from '@jest/globals';
import type { PeerId } from '../../../../src/base/ids.ts';
import { DEFAULT_NODE_LIMITS } from '../../../../src/base/limits.ts';
import type {
  ConnectionEffect,
  ConnectionInput,
  ConnectionManagerOptions,
  ReservationEnd,
} from '../../../../src/network/peers/connections/connection-manager-types.ts';
import { ConnectionManager } from '../../../../src/network/peers/connections/connection-manager.ts';
import { seededRandom, type Random } from '../../../../src/base/random.ts';

const peers = ['1', '2', '3', '4', '9'].map((digit) => digit.repeat(64) as PeerId);
const [self, ann, bob, cat, dan] = peers as [PeerId, PeerId, PeerId, PeerId, PeerId];
const NAMES = new Map<string, string>([
  [ann, 'ann'],
  [bob, 'bob'],
  [cat, 'cat'],
  [dan, 'dan'],
]);
const ADDRESS = 'ws://place';
const MINUTE_MS = 60_000;

/** Always draws 0, so that waits are two thirds of what they may be. */
const least: Random = { below: () => 0, fork: () => least };

class Story {
  nowMs = 0;
  readonly people: ConnectionManager;
  readonly used = new Set<PeerId>();
  /** What the node did since we last looked. */
  readonly #did: string[] = [];
  #timerMs = Infinity;

  constructor(limits: Partial<ConnectionManagerOptions['limits']> = {}, random = least) {
    this.people = new ConnectionManager(
      {
        self,
        limits: { ...DEFAULT_NODE_LIMITS, ...limits },
        canMeet: true,
        isUsed: (peer) => this.used.has(peer),
        isUseful: (address) => address !== 'ws://useless',
      },
      random,
    );
  }

  happens(input: ConnectionInput): this {
    for (const effect of this.people.step(input, this.nowMs)) this.#perform(effect);
    return this;
  }

  /** What the node did since the last call. */
  did(): readonly string[] {
    return this.#did.splice(0);
  }

  pass(ms: number): this {
    const endMs = this.nowMs + ms;
    while (this.#timerMs <= endMs) {
      this.nowMs = this.#timerMs;
      this.#timerMs = Infinity;
      this.happens({ type: 'TimerFired' });
    }
    this.nowMs = endMs;
    return this;
  }

  /** @returns how long it takes until the node does something */
  untilNext(maxMs = 100 * MINUTE_MS): number {
    const beganMs = this.nowMs;
    while (this.#did.length === 0 && this.#timerMs - beganMs <= maxMs) this.pass(this.#timerMs - this.nowMs);
    return this.#did.length === 0 ? Infinity : this.nowMs - beganMs;
  }

  #perform(effect: ConnectionEffect): void {
    if (effect.type === 'SetTimer') this.#timerMs = this.nowMs + effect.delayMs;
    else this.#did.push(textOf(effect));
  }

  // What happens, in short.

  adds(peer: PeerId): this {
    return this.happens({ type: 'PalChanged', change: { type: 'meet', peer } });
  }

  drops(peer: PeerId): this {
    return this.happens({ type: 'PalChanged', change: { type: 'part', peer } });
  }

  isAddedBy(peer: PeerId): this {
    return this.happens({ type: 'PalChanged', change: { type: 'near', peer } });
  }

  needs(target: string, peer: PeerId | undefined = NAMES.has(target) ? (target as PeerId) : undefined): this {
    return this.happens({ type: 'Needed', target, peer, why: 'request' });
  }

  releases(target: string): this {
    return this.happens({ type: 'Released', target, why: 'request' });
  }

  finds(target: string, peer: PeerId | undefined, isForeign = false): this {
    return this.happens({ type: 'Searched', target, peer, isForeign });
  }

  links(peer: PeerId, address?: string, isRelayed = false): this {
    return this.happens({ type: 'Linked', peer, address, isRelayed });
  }

  loses(peer: PeerId, reason = 'lost'): this {
    return this.happens({ type: 'LinkLost', peer, reason, isBroken: reason === 'lost' });
  }

  /** A pal on both sides, with a link that we dialled. */
  befriends(peer: PeerId, address?: string, isRelayed = false): this {
    this.adds(peer).isAddedBy(peer).links(peer, address, isRelayed).finds(peer, peer);
    return this;
  }
}

function textOf(effect: ConnectionEffect): string {
  const [verb, ...others] = Object.values(effect) as string[];
  return [verb, ...others.map((each) => NAMES.get(each) ?? each)].join(' ');
}

describe('dials', () => {
  test('a pal is searched for at once, once, and never we ourselves', () => {
    const story = new Story().adds(ann).needs(ann).needs(self, self);
    expect(story.did()).toEqual(['Search ann']);
  });

  test('the waits after searches that found nobody double up to ten minutes, and are random within a third', () => {
    const story = new Story({}, seededRandom('waits')).adds(ann);
    story.did();
    const waitsMs = Array.from({ length: 40 }, () => {
      const waitMs = story.finds(ann, undefined).untilNext();
      expect(story.did()).toEqual(['Search ann']);
      return waitMs;
    });
    waitsMs.forEach((waitMs, i) => {
      const capMs = Math.min(600_000, 200 * 2 ** i);
      expect(waitMs).toBeGreaterThanOrEqual(Math.floor((capMs * 2) / 3));
      expect(waitMs).toBeLessThanOrEqual(capMs);
    });
    expect(new Set(waitsMs.slice(15)).size).toBeGreaterThan(20);
  });

  test('a peer that has dialled us meanwhile is not dialled', () => {
    const story = new Story().adds(ann).finds(ann, undefined).links(ann);
    story.did();
    expect(story.untilNext()).toBe(Infinity);
  });

  test('a link that is lost before its search ends does not count', () => {
    const story = new Story().adds(ann).links(ann).loses(ann).finds(ann, ann);
    story.did();
    expect(story.untilNext()).toBe(133);
  });

  test('a peer is dialled until the last reason is gone, and a link stays', () => {
    const story = new Story().adds(ann).needs(ann).drops(ann).finds(ann, undefined);
    story.did();
    expect(story.untilNext()).toBe(133);
    story.releases(ann).finds(ann, undefined).did();
    expect(story.untilNext()).toBe(Infinity);
    expect(story.people.get(ann)).toBeUndefined();
  });

  test('a peer that is needed again during its search is searched for once', () => {
    const story = new Story().needs(ann).releases(ann).needs(ann);
    expect(story.did()).toEqual(['Search ann']);
  });

  test('new addresses begin a search and restart the backoff, once in ten seconds', () => {
    const story = new Story().adds(ann).finds(ann, undefined).pass(133).finds(ann, undefined);
    story.did();
    const learns = (peer: PeerId): readonly string[] => story.happens({ type: 'AddressesChanged', peer }).did();
    expect(learns(ann)).toEqual(['Search ann']);
    expect(story.finds(ann, undefined).untilNext()).toBe(133);
    story.finds(ann, undefined).did();
    expect([learns(ann), learns(bob)]).toEqual([[], []]);
    story.pass(10_000).finds(ann, undefined).did();
    expect(learns(ann)).toEqual(['Search ann']);
  });

  test('after waking, everybody who is missing is dialled, and all backoffs restart', () => {
    const story = new Story().adds(ann).adds(bob).needs(ADDRESS).links(bob).finds(ann, undefined);
    story.finds(ADDRESS, undefined, true).did();
    expect(story.happens({ type: 'Woken' }).did()).toEqual(['Search ann', `Search ${ADDRESS}`]);
    expect(story.finds(ann, undefined).untilNext()).toBe(133);
  });

  test('searches and needed links count towards maxLinks, and other links give way', () => {
    const full = new Story({ maxLinks: 2 }).adds(ann).adds(bob).adds(cat);
    expect(full.did()).toEqual(['Search ann', 'Search bob']);
    expect(full.people.get(cat)?.next?.why).toBe('full');
    const crowded = new Story({ maxLinks: 2 }).links(ann).links(bob).adds(cat);
    expect(crowded.did()).toEqual(['Search cat']);
  });
});

// test/rules.md#redials
describe('redials after a link', () => {
  /**
   * Each search gives a link, which ends after `heldMs`.
   * @returns the time from each end to the next search
   */
  function waits(count: number, reason: string, heldMs: (link: number) => number, redialMaxMs = 600_000): number[] {
    const story = new Story({ redialMaxMs }).adds(ann);
    return Array.from({ length: count }, (_, link) => {
      story.links(ann).finds(ann, ann).pass(heldMs(link)).did();
      return story.loses(ann, reason).untilNext();
    });
  }

  test('after short links that somebody ended, the waits double up to minutes', () => {
    expect(waits(13, 'closing', () => 100)).toEqual([
      133, 266, 533, 1066, 2133, 4266, 8533, 17_066, 34_133, 68_266, 136_533, 273_066, 400_000,
    ]);
  });

  test('after short links that broke, the waits double up to about 5 s, then restart', () => {
    expect(waits(7, 'lost', () => 100)).toEqual([133, 266, 533, 1066, 2133, 5033, 266]);
    expect(waits(7, 'lost', () => 4_000)).toEqual([133, 266, 533, 1133, 266, 533, 1133]);
    expect(waits(3, 'lost', () => 5_001)).toEqual([133, 133, 133]);
    expect(waits(4, 'lost', () => 100, 300)).toEqual([133, 200, 200, 200]);
  });

  test('a peer that breaks every link is dialled no more often than one that keeps every fifth', () => {
    const total = (held: (link: number) => number): number =>
      waits(500, 'lost', held).reduce((sum, waitMs, link) => sum + waitMs + held(link), 0);
    const keeps = total((link) => (link % 5 === 0 && link > 0 ? 5_001 : 0));
    expect(total(() => 0)).toBeGreaterThanOrEqual(keeps - 100);
  });
});

describe('needed addresses', () => {
  test('the node at an address is found, keeps its link, and is searched for again when that is lost', () => {
    const story = new Story().needs(ADDRESS).links(ann).finds(ADDRESS, ann);
    expect(story.did()).toEqual([`Search ${ADDRESS}`, `Found ${ADDRESS} ann`]);
    expect([story.people.named, story.people.needOf(ann)]).toEqual([[ann], 'needed']);
    expect(story.links(bob).loses(bob).untilNext()).toBe(Infinity);
    expect(story.loses(ann).untilNext()).toBe(133);
    expect(story.people.named).toEqual([]);
  });

  test('an address that names a peer with a link is found at once, and so is one whose node dials us', () => {
    const story = new Story().links(ann).needs(ADDRESS, ann);
    expect(story.did()).toEqual([`Found ${ADDRESS} ann`]);
    expect(story.loses(ann).links(ann).untilNext()).toBe(133);
    expect(story.did()).toEqual([`Found ${ADDRESS} ann`]);
  });

  test('a node that our user named is dialled at least every 30 s, however long its outage', () => {
    const story = new Story({}, seededRandom('outage')).needs(ADDRESS);
    const waitsMs = Array.from({ length: 30 }, () => (story.finds(ADDRESS, undefined).did(), story.untilNext()));
    expect(Math.ceil(Math.max(...waitsMs) / 10_000)).toBe(3);
  });

  test('an address where something else answers is dialled as rarely as possible, unless a node was there before', () => {
    const story = new Story().needs(ADDRESS).finds(ADDRESS, undefined, true);
    story.did();
    expect(story.untilNext()).toBe(400_000);
    story.links(ann).finds(ADDRESS, ann).loses(ann).did();
    story.untilNext();
    story.finds(ADDRESS, undefined, true).did();
    expect(story.untilNext()).toBe(266);
  });

  test('the address of a node that has too many links is left alone for as long as possible, but a pal is not', () => {
    const story = new Story().adds(ann).needs(ADDRESS).links(ann).finds(ann, ann).finds(ADDRESS, ann).pass(6_000);
    story.did();
    expect(story.loses(ann, 'crowded').untilNext()).toBe(133);
    expect(story.did()).toEqual(['Search ann']);
    expect(story.untilNext()).toBe(400_000 - 133);
    expect(story.did()).toEqual([`Search ${ADDRESS}`]);
  });

  test('an address is needed until the last reason is gone, and its node is idle then', () => {
    const other = Symbol('other');
    const story = new Story().needs(ADDRESS).happens({ type: 'Needed', target: ADDRESS, peer: undefined, why: other });
    story.links(ann).finds(ADDRESS, ann).releases(ADDRESS).releases(ADDRESS).did();
    expect(story.untilNext()).toBe(Infinity);
    expect(story.happens({ type: 'Released', target: ADDRESS, why: other }).untilNext()).toBe(666);
    expect(story.did()).toEqual(['End ann']);
  });
});

describe('when many are missing', () => {
  /** Adds so many peers whom nobody can find. @returns how often all are dialled in ten hours */
  function dialsOf(pals: number, others: number): { pals: number; others: number } {
    const story = new Story({ maxMissingPals: 4 });
    const idOf = (n: number): PeerId => (100 + n).toString(16).padStart(64, '0') as PeerId;
    for (let n = 0; n < pals; n += 1) story.adds(idOf(n));
    for (let n = pals; n < pals + others; n += 1) story.needs(idOf(n), idOf(n));
    const dials = { pals: 0, others: 0 };
    const untilMs = 20 * 60 * MINUTE_MS;
    while (story.nowMs < untilMs) {
      for (const did of story.did()) {
        const peer = did.slice('Search '.length) as PeerId;
        if (story.nowMs > untilMs / 2) dials[peer < idOf(pals) ? 'pals' : 'others'] += 1;
        story.finds(peer, undefined);
      }
      story.untilNext();
    }
    return dials;
  }

  test('all together are dialled no more often than maxMissingPals, and others do not slow down pals', () => {
    const few = dialsOf(4, 0).pals;
    expect(few).toBeGreaterThan(200);
    const many = dialsOf(40, 20);
    for (const count of [many.pals, many.others]) {
      expect(count).toBeGreaterThan(few * 0.8);
      expect(count).toBeLessThan(few * 1.2);
    }
  });

  test('900 absent pals are all redialled within an hour, by one timer for many', () => {
    const story = new Story({}, seededRandom(1));
    for (let n = 0; n < 900; n += 1) story.adds(n.toString(16).padStart(64, '0') as PeerId);
    const batches: (readonly string[])[] = [];
    for (; story.nowMs < 60 * MINUTE_MS; story.untilNext()) {
      const searches = story.did();
      if (story.nowMs > MINUTE_MS) batches.push(searches);
      for (const search of searches) story.finds(search.slice('Search '.length), undefined);
    }
    expect(new Set(batches.flat()).size).toBe(900);
    expect(batches.flat().length / batches.length).toBeGreaterThan(16);
  });

  test('others take at most half of the searches under way, so that there is room for pals', () => {
    const story = new Story({ maxLinks: 4 });
    for (const peer of [ann, bob, cat]) story.needs(peer);
    expect(story.did()).toEqual(['Search ann', 'Search bob']);
    expect(story.adds(dan).did()).toEqual(['Search dan']);
  });
});

describe('an unused link', () => {
  const unused = (peer: PeerId): ConnectionInput => ({ type: 'Unused', peer });

  test('ends within a second, once', () => {
    const story = new Story().links(ann).happens(unused(ann)).pass(500).happens(unused(ann)).happens(unused(bob));
    expect(story.untilNext()).toBe(166);
    expect(story.did()).toEqual(['End ann']);
    expect(story.untilNext()).toBe(Infinity);
  });

  test('stays if something needs it within a second', () => {
    const story = new Story().links(ann).happens(unused(ann)).links(bob).happens(unused(bob));
    story.used.add(ann);
    story.needs(bob).pass(1_000);
    expect(story.did()).toEqual([]);
    story.used.delete(ann);
    expect(story.happens(unused(ann)).pass(1_000).did()).toEqual(['End ann']);
  });

  test('a link is needed by our user, used by an app, a topic or the peer, or idle', () => {
    const { people, used } = new Story().adds(ann).needs(bob);
    used.add(cat);
    expect([ann, bob, cat, dan].map((peer) => people.needOf(peer))).toEqual(['needed', 'used', 'used', 'idle']);
  });
});

describe('missing pals', () => {
  const greets = (peer: PeerId): ConnectionInput => ({ type: 'Greeted', peer });

  test('when a pal that added us connects, we ask it for those that are missing', () => {
    const story = new Story().befriends(ann).adds(bob).links(bob).adds(cat).isAddedBy(dan).links(dan);
    story.did();
    expect(story.happens(greets(ann)).did()).toEqual(['Find ann cat']);
    expect(story.happens(greets(bob)).happens(greets(dan)).did()).toEqual([]);
  });

  test('when our user adds a peer without a link, we ask all pals in common at once', () => {
    const story = new Story().befriends(ann).befriends(bob).adds(dan).links(dan);
    story.did();
    expect(story.adds(cat).did()).toEqual(['Search cat', 'Find ann cat', 'Find bob cat']);
  });

  test('when an app needs a peer without a link, we ask our friends where it is, too', () => {
    const story = new Story().befriends(ann).adds(dan).links(dan);
    story.did();
    expect(story.needs(cat).did()).toEqual(['Search cat', 'Find ann cat']);
    expect(story.needs(dan).needs('ws://bob').did()).toEqual(['Search ws://bob']);
  });

  test('we ask again about every minute, for sixteen at a time until each had its turn, and while anybody is missing', () => {
    const many = Array.from({ length: 40 }, (_, i) => (100 + i).toString(16).padStart(64, '0') as PeerId);
    const story = new Story({ redialFirstMs: 2 ** 30, redialMaxMs: 2 ** 30 }, seededRandom('rounds')).befriends(ann);
    for (const peer of many) story.adds(peer).finds(peer, undefined);
    story.did();
    const rounds = Array.from({ length: 20 }, () => {
      const waitMs = story.untilNext();
      expect(waitMs).toBeGreaterThanOrEqual(MINUTE_MS / 2);
      expect(waitMs).toBeLessThanOrEqual(MINUTE_MS * 1.5);
      return story.did();
    });
    expect(new Set(rounds.map(({ length }) => length))).toEqual(new Set([16]));
    expect(new Set(rounds.flat()).size).toBe(40);
    for (const peer of many) story.drops(peer);
    story.did();
    expect(story.untilNext()).toBe(Infinity);
  });
});

describe('relay reservations', () => {
  const [AT_ANN, AT_BOB, AT_CAT] = ['ws://ann', 'ws://bob', 'ws://cat'] as const;
  const opens = (peer: PeerId, at: string): ConnectionInput => ({
    type: 'ReservationOpened',
    peer,
    address: `${at}/to/us`,
  });
  const closes = (peer: PeerId, why: ReservationEnd, at?: string): ConnectionInput => ({
    type: 'ReservationClosed',
    peer,
    address: at === undefined ? undefined : `${at}/to/us`,
    why,
  });
  /** Without searches. */
  const relayAddresses = (story: Story): readonly string[] =>
    story.did().filter((each) => !/^(Search|Find)/.test(each));

  test('we ask the two pals whose links are the oldest, and the third when one refuses', () => {
    const story = new Story().befriends(ann, AT_ANN).befriends(bob, AT_BOB).befriends(cat, AT_CAT);
    expect(relayAddresses(story)).toEqual(['Reserve ann', 'Reserve bob']);
    expect(relayAddresses(story.happens(closes(ann, 'refused')))).toEqual(['Reserve cat']);
  });

  test('we ask no strangers, nobody whose address does not help, and nobody whose link a friend carries', () => {
    const story = new Story().adds(ann).links(ann, AT_ANN).befriends(bob, 'ws://useless').befriends(cat, AT_CAT, true);
    expect(relayAddresses(story)).toEqual([]);
    expect(relayAddresses(story.isAddedBy(ann))).toEqual(['Reserve ann']);
  });

  test('the node at an address that our user named may give us a relay reservation', () => {
    expect(relayAddresses(new Story().needs(ADDRESS).links(ann, ADDRESS).finds(ADDRESS, ann))).toEqual([
      `Found ${ADDRESS} ann`,
      'Reserve ann',
    ]);
  });

  test('a node that our user named is asked also if two pals have given us reservations', () => {
    const story = new Story().befriends(ann, AT_ANN).befriends(bob, AT_BOB);
    story.did();
    expect(relayAddresses(story.needs(ADDRESS).links(cat, ADDRESS).finds(ADDRESS, cat))).toContain('Reserve cat');
  });

  test('pals in a private network take no place of a public one', () => {
    const story = new Story().befriends(ann, 'ws://192.168.1.5').befriends(bob, 'ws://192.168.1.6');
    story.did();
    expect(relayAddresses(story.befriends(dan, 'ws://192.168.1.7').befriends(cat, AT_CAT))).toEqual(['Reserve cat']);
  });

  test('a reservation that has held for five seconds resets the back-off', () => {
    const story = new Story().befriends(ann, AT_ANN);
    const waitsMs = [1, 2, 3].map(() => {
      story
        .happens(opens(ann, AT_ANN))
        .pass(5_000)
        .happens(closes(ann, 'broken', AT_ANN))
        .did();
      return story.untilNext();
    });
    expect(waitsMs).toEqual([666, 666, 666]);
  });

  test.each([
    { end: opens(ann, ADDRESS), standing: 'relay' },
    { end: closes(ann, 'refused'), standing: 'full' },
    { end: closes(ann, 'forbidden'), standing: 'other' },
  ])('a named node counts as $standing after $end.type $end.why', ({ end, standing }) => {
    const story = new Story().needs(ADDRESS).links(ann, ADDRESS).finds(ADDRESS, ann);
    expect(story.people.standingAt(ann)).toBe('reserving');
    expect(story.happens(end).people.standingAt(ann)).toBe(standing);
    expect(story.adds(ann).people.standingAt(ann)).toBe('other');
  });

  test('a peer that refused is asked again after half an hour, or when it adds us', () => {
    const story = new Story({}, seededRandom('doors')).befriends(ann, AT_ANN).happens(closes(ann, 'refused'));
    story.did();
    const waitMs = story.untilNext();
    expect(waitMs).toBeGreaterThanOrEqual(20 * MINUTE_MS);
    expect(waitMs).toBeLessThanOrEqual(30 * MINUTE_MS);
    expect(relayAddresses(story)).toEqual(['Reserve ann']);
    expect(relayAddresses(story.happens(closes(ann, 'refused')).isAddedBy(ann))).toEqual(['Reserve ann']);
  });

  test('a relay reservation that was lost, or did not open, is asked for again soon, then less and less often; a new link starts anew', () => {
    const story = new Story().befriends(ann, AT_ANN).happens(closes(ann, 'broken'));
    story.did();
    expect(story.untilNext()).toBe(666);
    expect(story.happens(opens(ann, AT_ANN)).people.relayAddresses).toEqual([`${AT_ANN}/to/us`]);
    story.did();
    expect(story.happens(closes(ann, 'broken', AT_ANN)).people.relayAddresses).toEqual([]);
    expect(relayAddresses(story)).toEqual(['RelayAddressesChanged']);
    expect(story.untilNext()).toBe(1_333);
    expect(relayAddresses(story.loses(ann).links(ann, AT_ANN))).toEqual(['Reserve ann', 'Reserve ann']);
    expect(story.happens(closes(ann, 'broken')).untilNext()).toBe(666);
  });

  test('a relay reservation outlives the link, is renewed with the next one, and ends with the friendship', () => {
    const story = new Story().befriends(ann, AT_ANN).happens(opens(ann, AT_ANN)).loses(ann, 'closing');
    expect(story.people.relayAddresses).toEqual([`${AT_ANN}/to/us`]);
    expect(relayAddresses(story.links(ann, AT_ANN))).toEqual(['Reserve ann', 'RelayAddressesChanged', 'Reserve ann']);
    expect(relayAddresses(story.happens(closes(ann, 'refused')))).toEqual([]);
    expect(relayAddresses(story.drops(ann))).toEqual([`DropReservation ${AT_ANN}/to/us`, 'RelayAddressesChanged']);
  });

  test('a relay reservation stays if the next link to its relay is a relayed one', () => {
    const story = new Story().befriends(ann, AT_ANN).happens(opens(ann, AT_ANN)).loses(ann, 'closing');
    story.did();
    expect(story.links(ann, `${AT_BOB}/to/ann`, true).did()).toEqual(['Reserve ann']);
    expect(story.people.relayAddresses).toEqual([`${AT_ANN}/to/us`]);
  });

  test.each([
    {
      link: "a relay's link that breaks",
      peer: ann,
      reason: 'lost',
      did: [`ReplaceStandbys ${AT_ANN}/to/us`, 'Probe bob'],
    },
    { link: "another peer's link that breaks", peer: cat, reason: 'lost', did: ['Probe ann', 'Probe bob'] },
    { link: "a relay's link that it closes", peer: ann, reason: 'closing', did: [] },
    { link: "another peer's link that it closes", peer: cat, reason: 'closing', did: [] },
  ])('$link leads to $did, and the reservations stay', ({ peer, reason, did }) => {
    const story = new Story().befriends(ann, AT_ANN).befriends(bob, AT_BOB).links(cat, undefined, true);
    story.happens(opens(ann, AT_ANN)).happens(opens(bob, AT_BOB)).did();
    expect(story.loses(peer, reason).did()).toEqual(did);
    expect(story.people.relayAddresses).toHaveLength(2);
  });

  test('a relay reservation that opens when its friend has gone, or is elsewhere, is left', () => {
    const story = new Story().befriends(ann, AT_ANN).loses(ann).happens(opens(ann, AT_ANN));
    expect(relayAddresses(story)).toEqual(['Reserve ann', `DropReservation ${AT_ANN}/to/us`]);
    expect(relayAddresses(story.links(ann, AT_BOB).happens(opens(ann, AT_ANN)))).toEqual([
      'Reserve ann',
      `DropReservation ${AT_ANN}/to/us`,
    ]);
  });

  test('we hope for a relay reservation while a friend is giving us one, and for a while after it broke', () => {
    const story = new Story();
    expect(story.people.isReservationPending).toBeUndefined();
    expect(story.befriends(ann, AT_ANN).people.isReservationPending).toBe(true);
    for (let losses = 1; losses <= 4; losses += 1) {
      story.happens(closes(ann, 'broken'));
      expect(story.people.isReservationPending).toBe(losses <= 3);
      story.did();
      story.untilNext();
    }
    expect(story.happens(closes(ann, 'refused')).people.isReservationPending).toBe(false);
  });
});

describe('direct ways', () => {
  const met = (peer: PeerId): ConnectionInput => ({ type: 'HolePunchEnded', peer });

  test('a relayed link is tried after 1 s, again after 2 s, and then less and less often, down to once a day', () => {
    const story = new Story().befriends(ann, undefined, true);
    story.did();
    const caps = [1, 2, 8, 32, 128, 512, 2_048, 8_192, 32_768, 86_400, 86_400];
    for (const seconds of caps) {
      expect(story.untilNext(Infinity)).toBe(Math.floor((seconds * 2_000) / 3));
      expect(story.did()).toEqual(['HolePunch ann']);
      story.happens(met(ann));
    }
  });

  test('a link that is direct or gone is not tried, and neither is one to a stranger', () => {
    const story = new Story().befriends(ann, undefined, true).links(ann).adds(bob).links(bob, undefined, true);
    story.did();
    expect(story.untilNext()).toBe(Infinity);
    story.isAddedBy(bob).untilNext();
    expect(story.did()).toEqual(['HolePunch bob']);
    story.links(bob).happens(met(bob));
    expect(story.untilNext()).toBe(Infinity);
  });

  test('one peer is tried at a time', () => {
    const story = new Story().befriends(ann, undefined, true).befriends(bob, undefined, true);
    story.did();
    expect(story.pass(10_000).did()).toEqual(['HolePunch ann']);
    expect(story.links(ann).happens(met(ann)).pass(1_000).did()).toEqual(['HolePunch bob']);
  });

  test('the smaller id begins', () => {
    const story = new Story().befriends('0'.repeat(64) as PeerId, undefined, true);
    story.did();
    expect(story.untilNext()).toBe(Infinity);
  });
});
