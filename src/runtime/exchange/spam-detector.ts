/**
 * Spam detection: finds peers that mostly send rumors which the app's schema refuses, or repeat themselves. It only
 * reads state that the exchange has anyway.
 *
 * An outdated version of an app refuses newer data, and must not cut itself off from all peers that have them. So a
 * refused rumor counts against a peer only if no other peer sends it: a correct peer does not forward what its own app
 * refuses. Once two peers send several of the same refused rumors, this node's app is assumed to be outdated until it
 * restarts. From then on, a peer can count as a spammer only if it fails to send most of the refused rumors that
 * several other peers send, and so is unlikely to run the newer app. Sans-I/O.
 */
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import type { Peer } from './peer-cursor-and-windows.ts';
import type { TopicPeers } from './topic-peers.ts';
import { Hold } from './rumor-table.ts';
import type { RumorTable } from './rumor-table.ts';

/**
 * A peer is checked for spam each time it has sent this many Rumors and Offers. This is also the least number of its
 * rumors that the app must have refused before the peer counts as a spammer for that reason (our choice).
 */
const SAMPLE_RECORDS = 64;
/**
 * How many of the newest rumors are scanned when a peer is checked for spam (our choice). With this bound, checking a
 * peer that sends without pause costs half a second of CPU time a day.
 */
const LOOK_BACK = 1_024;
/**
 * If two peers both sent the same rumors, and the app refused this many of those, the app is taken to be outdated,
 * rather than the peers to be spammers (our choice).
 */
const COMMON = 8;
/**
 * The sample size of the check for a peer that repeats itself. A peer counts as a spammer if, among this many of its
 * Rumors and Offers, fewer than one in eight concern a rumor that it has not sent before. A correct peer needs at most
 * four records for one rumor: an Offer, the Rumor, and further Offers with more hops.
 */
const REPEATS = 1_024;
const NEWS_SHARE = 1 / 8;

const MAX_REFUSED = 8;

interface PeerSample {
  /**
   * `received` is how many Rumors and Offers the peer had sent at the last check for spam. The other two fields are the
   * baseline of the less frequent check for a peer that repeats itself: when that check last ran, the peer had sent
   * `countedFrom` Rumors and Offers, for `brought` distinct rumors.
   */
  received: number;
  countedFrom: number;
  brought: number;
}

export class SpamDetector {
  readonly #rumors: RumorTable<unknown>;
  readonly #peers: TopicPeers;
  readonly #samples = new WeakMap<Peer, PeerSample>();
  /**
   * For each peer that was recently judged a spammer, the log numbers of its rumors that the app refused. If a second
   * peer later sends the same rumors, this node's app is probably outdated. The numbers are stored here because the
   * exchange may have forgotten the first peer by then.
   */
  readonly #refused = new Map<string, ReadonlySet<number>>();
  #isOutdated = false;

  constructor(rumors: RumorTable<unknown>, peers: TopicPeers) {
    this.#rumors = rumors;
    this.#peers = peers;
  }

  /**
   * Whether most of the peer's recent traffic is spam: rumors that the app refuses, or repetitions of rumors that the
   * peer has sent before. Call it after each frame.
   */
  isUseless(peer: Peer): boolean {
    const { received } = peer;
    let sample = this.#samples.get(peer);
    // The peer's count of received records restarts at 0 with each subscription, so a lower count begins a new sample.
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
    /**
     * Three tallies of the rumors that the app refused. `refused` has those that only the peer being checked sent,
     * which count against it. `common` counts those that both this peer and another sent, and `others` those that at
     * least two other peers sent.
     */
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
      // The app refused this rumor, and no other known peer sent it. It counts against this peer only if this peer was
      // its first sender. Otherwise another peer did send it, and that peer has been forgotten since.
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
