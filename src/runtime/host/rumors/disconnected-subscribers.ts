/**
 * Remembers the subscribers whose link broke before they had acknowledged all rumors, so that a shutdown can report
 * those rumors as undelivered. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';

/**
 * How long a subscriber that disconnected with rumors unacknowledged is remembered, in ms, so that a shutdown can
 * report those rumors as undelivered. At most `MAX_PEERS` such subscribers are remembered (our choice).
 */
const RECENT_MS = 60_000;
const MAX_PEERS = 64;

export class DisconnectedSubscribers {
  readonly #peers = new Map<PeerId, { readonly count: number; readonly atMs: number }>();

  add(peer: PeerId, count: number, atMs: number): void {
    keepNewest(this.#peers.set(peer, { count, atMs }), MAX_PEERS);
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
