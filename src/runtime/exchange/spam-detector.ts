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
import type { PeerTable } from './peer-table.ts';
import { Forwarding, type RumorTable } from './rumor-table.ts';

/**
 * A peer is checked each time it has sent this many records. It takes as many refused rumors to count as a spammer (our
 * choice).
 */
const SAMPLE_RECORDS = 64;
/** The newest rumors that a check scans (our choice: half a second of CPU time a day, if a peer never pauses). */
const LOOK_BACK = 1_024;
/**
 * If two peers sent this many refused rumors in common, this node's app is outdated, and they are no spammers (our
 * choice).
 */
const COMMON = 8;
/**
 * Of this many records from a peer, one in eight must name a rumor that it has not named before. An honest peer needs
 * up to four records for a rumor: an Offer, the Rumor, and longer reaches.
 */
const REPEATS = 1_024;
const NEWS_SHARE = 1 / 8;

const MAX_REFUSED = 8;

interface PeerSample {
  /**
   * The peer's record count at the last check. `countedFrom` and `brought` are its record count and its count of
   * distinct rumors at the last check for repetition.
   */
  received: number;
  countedFrom: number;
  brought: number;
}

export class SpamDetector {
  readonly #rumors: RumorTable<unknown>;
  readonly #peers: PeerTable;
  readonly #samples = new WeakMap<Peer, PeerSample>();
  /**
   * The refused rumors of recent spammers, by number. If a second peer sends the same, they are probably from a newer
   * app version, and the exchange may have forgotten the first peer by then.
   */
  readonly #refused = new Map<string, ReadonlySet<number>>();
  #isOutdated = false;

  constructor(rumors: RumorTable<unknown>, peers: PeerTable) {
    this.#rumors = rumors;
    this.#peers = peers;
  }

  /** Whether most of the peer's recent traffic is spam. Call it after each frame. */
  isUseless(peer: Peer): boolean {
    const { received } = peer.receiving;
    let sample = this.#samples.get(peer);
    // `received` starts from 0 with each subscription.
    if (sample === undefined || received < sample.received)
      this.#samples.set(
        peer,
        (sample = { received: 0, countedFrom: received, brought: peer.counts.first + peer.counts.copies }),
      );
    if (received - sample.received < SAMPLE_RECORDS) return false;
    sample.received = received;
    return this.#repeats(peer, sample) || this.#isMostlyRefused(peer);
  }

  #repeats(peer: Peer, sample: PeerSample): boolean {
    const records = peer.receiving.received - sample.countedFrom;
    if (records < REPEATS) return false;
    const brought = peer.counts.first + peer.counts.copies;
    const news = brought - sample.brought;
    sample.countedFrom = peer.receiving.received;
    sample.brought = brought;
    return news < records * NEWS_SHARE;
  }

  #isMostlyRefused(peer: Peer): boolean {
    const rumors = this.#rumors;
    const oldest = Math.max(0, rumors.last - LOOK_BACK);
    if (rumors.lastRefused <= oldest) return false;
    /**
     * Refused rumors that only this peer sent. `common` counts those that it and others sent, and `others` those that
     * several other peers sent.
     */
    const refused = new Set<number>();
    let [useful, common, others] = [0, 0, 0];
    for (let number = rumors.last; number > oldest; number -= 1) {
      const slot = rumors.slotOf(number);
      if (slot < 0) continue;
      const hasIt = rumors.isReceivedFrom(slot, peer.column);
      if (rumors.forwarding[slot] !== Forwarding.never) {
        useful += hasIt ? 1 : 0;
        continue;
      }
      const senders = this.#otherSenders(peer, slot, number);
      if (senders > 1) others += 1;
      if (hasIt && senders > 0) common += 1;
      // With another source, a peer that is now forgotten sent it too, so it is no evidence of spam.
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
