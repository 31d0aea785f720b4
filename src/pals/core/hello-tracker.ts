/** Tracks on which links we have said hello. Pure. */
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/keep-newest.ts';

export class HelloTracker {
  readonly #maxLinks: number;
  /** Open links, oldest first, and whether we have said hello on them. */
  readonly #links = new Map<PeerId, boolean>();

  constructor(maxLinks: number) {
    this.#maxLinks = maxLinks;
  }

  isOpen(peer: PeerId): boolean {
    return this.#links.has(peer);
  }

  /** A link opened, so we owe the peer a hello. Past the bound the oldest link is forgotten. */
  open(peer: PeerId): void {
    this.#links.delete(peer);
    this.#links.set(peer, false);
    keepNewest(this.#links, this.#maxLinks);
  }

  close(peer: PeerId): void {
    this.#links.delete(peer);
  }

  /** Whether we owe the peer a hello. Counts it as said. */
  take(peer: PeerId): boolean {
    if (this.#links.get(peer) !== false) return false;
    this.#links.set(peer, true);
    return true;
  }
}
