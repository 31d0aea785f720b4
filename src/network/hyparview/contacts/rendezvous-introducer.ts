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
/**
 * The interval between two attempts to join an overlay through peers that a bootstrap node or a pal has introduced in
 * answer to a `Seek`. It keeps pace with one introducer, which names up to 8 peers every 2 s.
 */
export const PROBE_STRANGER_MS = 250;

interface Seeker {
  /**
   * This node numbers the requests for introductions to other peers (`Seek` messages) in the order in which they
   * arrive. This is the number of this peer's latest request.
   */
  readonly number: number;
  readonly isDialable: boolean;
  /**
   * Whether the peer that asks for introductions is a pal of this node. This node introduces its pals only to each
   * other, so that strangers do not learn who they are.
   */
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
