/**
 * Finds strangers who mostly send what is of no use: rumors that our app refuses, or that they sent before. Pure. It
 * only reads what the exchange knows anyway.
 *
 * An old version of an app refuses newer data, and must not cut itself off from everybody who has them. So a refused
 * rumor counts against a peer only if nobody else brings it: an honest peer does not relay what its own app refuses.
 * Once two peers bring several of the same, our app is probably the older one, and stays so until it is restarted. From
 * then on we only judge a peer that does not have what several others bring.
 */
import { keepNewest } from '../../base/util/keep-newest.ts';
import type { Peer } from './peer.ts';
import type { TopicPeers } from './peers.ts';
import { Hold } from './rumor-table.ts';
import type { RumorTable } from './rumor-table.ts';

/** We look at a peer after this many records of it, and need as many refused rumors (our choice). */
const SAMPLE_RECORDS = 64;
/** The newest rumors, among which we look (our choice: half a second's work a day, if a peer never pauses). */
const LOOK_BACK = 1_024;
/** Refused rumors of two peers that make our app the older one (our choice). */
const COMMON = 8;
/**
 * Of this many records, one in eight has to tell something new of a peer. An honest one needs up to four: an offer, the
 * rumor, and longer reaches.
 */
const REPEATS = 1_024;
const NEWS_SHARE = 1 / 8;

const MAX_REFUSED = 8;

interface PeerSample {
  /** Records of the peer when we last looked, and when we last counted repeats; and what it had brought by then. */
  received: number;
  countedFrom: number;
  brought: number;
}

export class SpamDetector {
  readonly #rumors: RumorTable<unknown>;
  readonly #peers: TopicPeers;
  readonly #samples = new WeakMap<Peer, PeerSample>();
  /** By peer, the rumors for which we found it useless: it may be gone when another one brings them. */
  readonly #refused = new Map<string, ReadonlySet<number>>();
  #isOutdated = false;

  constructor(rumors: RumorTable<unknown>, peers: TopicPeers) {
    this.#rumors = rumors;
    this.#peers = peers;
  }

  /** Call it after each frame. @returns whether most of what the peer sent lately is of no use */
  isUseless(peer: Peer): boolean {
    const { received } = peer;
    let sample = this.#samples.get(peer);
    // It counts anew with each subscription.
    if (sample === undefined || received < sample.received)
      this.#samples.set(peer, (sample = { received: 0, countedFrom: received, brought: peer.heard + peer.copies }));
    if (received - sample.received < SAMPLE_RECORDS) return false;
    sample.received = received;
    return this.#repeats(peer, sample) || this.#isMostlyRefused(peer);
  }

  #repeats(peer: Peer, sample: PeerSample): boolean {
    const records = peer.received - sample.countedFrom;
    if (records < REPEATS) return false;
    const brought = peer.heard + peer.copies;
    const news = brought - sample.brought;
    sample.countedFrom = peer.received;
    sample.brought = brought;
    return news < records * NEWS_SHARE;
  }

  #isMostlyRefused(peer: Peer): boolean {
    const rumors = this.#rumors;
    const oldest = Math.max(0, rumors.last - LOOK_BACK);
    if (rumors.lastRefused <= oldest) return false;
    /** Those that the peer alone brought; that it and others brought; and that several others did. */
    const refused = new Set<number>();
    let [useful, common, others] = [0, 0, 0];
    for (let number = rumors.last; number > oldest; number -= 1) {
      const slot = rumors.slotOf(number);
      if (slot < 0) continue;
      const hasIt = rumors.isReceivedFrom(slot, peer.column);
      if (rumors.hold[slot] !== Hold.stays) {
        useful += hasIt ? 1 : 0;
        continue;
      }
      const senders = this.#otherSenders(peer, slot, number);
      if (senders > 1) others += 1;
      if (hasIt && senders > 0) common += 1;
      // Otherwise it came first from a peer that we have forgotten, perhaps this one.
      else if (hasIt && rumors.source[slot] === peer.column + 1) refused.add(number);
    }
    this.#isOutdated ||= common >= COMMON;
    const isSpared = this.#isOutdated && (others < SAMPLE_RECORDS || common >= others / 2);
    if (isSpared || refused.size < SAMPLE_RECORDS || refused.size <= useful) return false;
    this.#refused.set(peer.id, refused);
    keepNewest(this.#refused, MAX_REFUSED);
    return true;
  }

  #otherSenders({ id, column }: Peer, slot: number, number: number): number {
    let count = 0;
    for (const other of this.#peers.all())
      if (other.column !== column && this.#rumors.isReceivedFrom(slot, other.column)) count += 1;
    for (const [of, numbers] of this.#refused) if (of !== id && numbers.has(number)) count += 1;
    return count;
  }
}
