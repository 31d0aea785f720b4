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
import type { Peer } from './peer.ts';
import type { TopicPeers } from './topic-peers.ts';
import { Hold, type RumorTable } from './rumor-table.ts';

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
 * A peer whose rumors fail the app's schema may be a spammer, or may run a newer version of the app. Once two peers
 * have sent this many such rumors in common, this node assumes that its own version is outdated, and not that they are
 * spammers (our choice).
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
   * `received` is how many Rumors and Offers the peer had sent when it was last checked for spam. A second, less
   * frequent check detects a peer that sends the same rumors again and again. When that check last ran, the peer had
   * sent `countedFrom` Rumors and Offers in total, which concerned `brought` distinct rumors.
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
   * For each peer that was recently judged a spammer, the rumors from it that failed validation, by their sequence
   * numbers in the topic's local log. If a second peer later sends the same rumors, they are probably not spam, but
   * data from a newer version of the app than this node runs. This map keeps that evidence, because the exchange may
   * have dropped its state for the first peer by then.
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
    // A peer is checked for spam each time a fixed number of further Rumor and Offer records has arrived from it. The
    // count of those records restarts at 0 with each subscription to the peer, so if it has fallen, the measurement
    // starts over.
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
     * The loop below tallies recent rumors, to decide whether `peer` is sending spam. `useful` counts those from `peer`
     * that the app did not refuse. The rumors that the app refused are tallied by who sent them:
     * - `refused`: only `peer` did. These are the evidence of spam.
     * - `common`: `peer` and at least one other peer did.
     * - `others`: at least two peers other than `peer` did.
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
      // The app refused this rumor, and the peer being checked for spam is its only known sender. The rumor counts as
      // spam only if that peer was also the first to send it. Otherwise some other peer sent it too, and the exchange
      // has since dropped its record of that peer.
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
