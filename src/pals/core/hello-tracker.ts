/** Tracks the links on which this node has sent its hello, so that it sends one per link. Sans-I/O. */
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/keep-newest.ts';

export class HelloTracker {
  readonly #maxLinks: number;
  /** Open links, oldest first, and whether the hello was sent on each. */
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

  /** Whether a hello is pending for the peer. If so, marks it as sent. */
  take(peer: PeerId): boolean {
    if (this.#links.get(peer) !== false) return false;
    this.#links.set(peer, true);
    return true;
  }
}
