/**
 * Remembers the subscribers whose link broke before they had acknowledged all rumors, so that a shutdown can report
 * those rumors as undelivered. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';

/**
 * How long a subscriber that disconnected with rumors unacknowledged is remembered, in ms, so that a shutdown can
 * report those rumors as undelivered. At most `MAX_PEERS` such subscribers are remembered (our choice).
 */
const RECENT_MS = 60_000;
export const MAX_PEERS = 64;

export class DisconnectedSubscribers {
  readonly #peers = new Map<PeerId, { readonly count: number; readonly atMs: number }>();
  /** When the latest subscriber that has found no room here disconnected. */
  #evictedMs = -Infinity;

  add(peer: PeerId, count: number, atMs: number): void {
    this.#peers.delete(peer);
    this.#peers.set(peer, { count, atMs });
    for (const [oldest, left] of this.#peers) {
      if (this.#peers.size <= MAX_PEERS) return;
      this.#peers.delete(oldest);
      this.#evictedMs = left.atMs;
    }
  }

  /** Whether {@link recent} lacks somebody. */
  isIncomplete(nowMs: number): boolean {
    return nowMs - this.#evictedMs <= RECENT_MS;
  }

  /** Forgets a peer that has subscribed again, since it receives the recent rumors anew. */
  returned(peer: PeerId): void {
    this.#peers.delete(peer);
  }

  recent(nowMs: number): readonly (readonly [peer: PeerId, count: number])[] {
    return [...this.#peers]
      .filter(([, { atMs }]) => nowMs - atMs <= RECENT_MS)
      .map(([peer, { count }]) => [peer, count]);
  }
}
