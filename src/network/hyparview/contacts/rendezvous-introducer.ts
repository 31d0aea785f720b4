/**
 * Rendezvous at the node that introduces peers to each other, so that they can find members of their topics. Linked
 * peers ask for introductions with a Seek message. A Seek names no topic, so the peers must contact each other to learn
 * whether they share one. Each peer is told about the dialable peers that asked before it. A peer that cannot be
 * dialled is also told about those that ask later, since they cannot connect to it. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { MAX_CONTACTS } from '../config.ts';

/** The interval between two introductions to one peer, each of up to 8 others (our choice). */
export const INTRODUCE_MS = 2_000;
/** The interval between two probes of introduced strangers, which matches the rate of one introducer. */
export const PROBE_STRANGER_MS = 250;

interface Seeker {
  /** The seeker's sequence number. Each new or repeated Seek gets the next one. */
  readonly number: number;
  readonly isDialable: boolean;
  /** Pals are introduced only to pals, so that strangers do not learn this node's pals. */
  readonly isPal: boolean;
  /** The highest sequence number that has been considered for introductions to this seeker. */
  toldTo: number;
}

export interface Introduction {
  readonly to: PeerId;
  /** The peers to introduce, at most 8. */
  readonly about: readonly PeerId[];
}

/**
 * The peers that have asked this node for introductions (seekers). Only linked peers may ask, which bounds their
 * number.
 */
export class RendezvousIntroducer {
  /** The peers that have asked for introductions, in the order of their latest requests. */
  readonly #seekers = new Map<PeerId, Seeker>();
  #last = 0;

  /** Registers a seeker. A peer seeks again when it has a new topic or address, and is then introduced anew. */
  seeks(peer: PeerId, isDialable: boolean, isPal: boolean): void {
    this.#last += 1;
    this.#seekers.delete(peer);
    this.#seekers.set(peer, { number: this.#last, isDialable, isPal, toldTo: 0 });
  }

  left(peer: PeerId): void {
    this.#seekers.delete(peer);
  }

  /** The next batch of introductions for all peers that have asked for them. Empty when none are pending. */
  next(): readonly Introduction[] {
    const all = [...this.#seekers];
    return all.flatMap(([to, seeker]) => {
      const isNews = ([peer, other]: readonly [PeerId, Seeker]): boolean =>
        peer !== to &&
        other.isDialable &&
        other.isPal === seeker.isPal &&
        other.number > seeker.toldTo &&
        (other.number < seeker.number || !seeker.isDialable);
      const news = all.filter(isNews).slice(0, MAX_CONTACTS);
      seeker.toldTo = news.at(-1)?.[1].number ?? this.#last;
      return news.length === 0 ? [] : { to, about: news.map(([peer]) => peer) };
    });
  }
}
