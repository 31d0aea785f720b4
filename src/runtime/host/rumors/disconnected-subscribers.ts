/**
 * Remembers the subscribers whose link broke, so that one that returns resumes where it was, and a shutdown can report
 * the rumors that they had not acknowledged. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';

/** How long a subscriber is remembered, and how many are (our choice). Those who lacked nothing make room first. */
const RECENT_MS = 60_000;
export const MAX_PEERS = 64;

interface Disconnected {
  readonly count: number;
  readonly atMs: number;
  /** The number of the rumor after which its next subscription resumes. */
  readonly cutAfter: number;
}

export class DisconnectedSubscribers {
  readonly #peers = new Map<PeerId, Disconnected>();
  /** When the latest subscriber that has found no room here disconnected. */
  #evictedMs = -Infinity;

  add(peer: PeerId, count: number, atMs: number, cutAfter: number = Infinity): void {
    this.#peers.delete(peer);
    this.#peers.set(peer, { count, atMs, cutAfter });
    if (this.#peers.size <= MAX_PEERS) return;
    const all = [...this.#peers];
    const [oldest, left] = all.find(([, one]) => one.count === 0 || atMs - one.atMs > RECENT_MS) ?? all[0]!;
    this.#peers.delete(oldest);
    if (left.count > 0) this.#evictedMs = Math.max(this.#evictedMs, left.atMs);
  }

  /** Whether {@link recent} lacks somebody. */
  isIncomplete(nowMs: number): boolean {
    return nowMs - this.#evictedMs <= RECENT_MS;
  }

  /** Forgets a peer that has subscribed again. @returns its `cutAfter`, if its link broke recently */
  returned(peer: PeerId, nowMs: number): number | undefined {
    const left = this.#peers.get(peer);
    this.#peers.delete(peer);
    return left !== undefined && nowMs - left.atMs <= RECENT_MS ? left.cutAfter : undefined;
  }

  recent(nowMs: number): readonly (readonly [peer: PeerId, count: number])[] {
    return [...this.#peers]
      .filter(([, { atMs, count }]) => count > 0 && nowMs - atMs <= RECENT_MS)
      .map(([peer, { count }]) => [peer, count]);
  }
}
