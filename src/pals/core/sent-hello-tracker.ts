/**
 * Tracks the links on which this node has sent its `Hello`, the message that compares both sides' views of their
 * friendship, so that it sends one per link. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';

export class SentHelloTracker {
  readonly #maxLinks: number;
  /** The peers with an open link, oldest link first, and whether this node has sent its `Hello` on that link. */
  readonly #links = new Map<PeerId, boolean>();

  constructor(maxLinks: number) {
    this.#maxLinks = maxLinks;
  }

  isOpen(peer: PeerId): boolean {
    return this.#links.has(peer);
  }

  /** Records a new link, whose hello is now pending. Past `maxLinks`, the oldest link is forgotten. */
  open(peer: PeerId): void {
    this.#links.delete(peer);
    this.#links.set(peer, false);
    keepNewest(this.#links, this.#maxLinks);
  }

  close(peer: PeerId): void {
    this.#links.delete(peer);
  }

  /** Whether this node has yet to send its `Hello` on the open link to the peer. If so, marks the `Hello` as sent. */
  take(peer: PeerId): boolean {
    if (this.#links.get(peer) !== false) return false;
    this.#links.set(peer, true);
    return true;
  }
}
