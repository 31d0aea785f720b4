/**
 * The introducer's side of rendezvous, which helps peers to find members of their topics. A seeker is a linked peer
 * that has asked for introductions with a Seek. Seekers do not reveal their topics, so they have to probe each other.
 * Each is told of the earlier seekers, and one that cannot be dialled is also told of the later ones. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { MAX_CONTACTS } from '../config.ts';

/** The interval between two introductions to one peer, each of up to 8 others (our choice). */
export const INTRODUCE_MS = 2_000;
/**
 * The interval between two attempts to join through peers that a rendezvous node introduced. It matches the rate at
 * which one such node introduces them.
 */
export const PROBE_STRANGER_MS = 250;

interface Seeker {
  /**
   * The position of this peer's request for introductions (Seek) among all that arrived. A repeated request gets a new
   * number.
   */
  readonly number: number;
  readonly isDialable: boolean;
  /** Pals are introduced only to pals, so that strangers do not learn this node's pals. */
  readonly isPal: boolean;
  /**
   * How far the introductions to this peer have got. Requests for introductions (Seek) are numbered in order of
   * arrival, and the senders of all requests up to this number have been introduced to this peer, or skipped.
   */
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

  /**
   * Records a peer's request for introductions (Seek). A peer asks again when it has a new topic or address, and is
   * then introduced anew.
   */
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
