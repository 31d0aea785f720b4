/** Subscribers whose link broke while they had rumors to acknowledge, so that a close can name them. Pure. */
import type { PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/keep-newest.ts';

/** For how long a close names one, in ms, and how many at most (our choice). */
const RECENT_MS = 60_000;
const MAX_PEERS = 64;

export class DisconnectedSubscribers {
  readonly #peers = new Map<PeerId, { readonly count: number; readonly atMs: number }>();

  add(peer: PeerId, count: number, atMs: number): void {
    keepNewest(this.#peers.set(peer, { count, atMs }), MAX_PEERS);
  }

  /** It subscribes again, and gets recent rumors anew. */
  returned(peer: PeerId): void {
    this.#peers.delete(peer);
  }

  recent(nowMs: number): readonly (readonly [peer: PeerId, count: number])[] {
    return [...this.#peers]
      .filter(([, { atMs }]) => nowMs - atMs <= RECENT_MS)
      .map(([peer, { count }]) => [peer, count]);
  }
}
