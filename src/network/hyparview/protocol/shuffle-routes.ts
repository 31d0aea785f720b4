/**
 * Return routes of forwarded Shuffles, along which their replies travel back. HyParView replies over a temporary
 * connection to the origin, but not every node can be dialled (test/rules.md#h15). Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';

interface Walk {
  readonly origin: PeerId;
  readonly nonce: number;
  readonly previous: PeerId;
  /** The peer to which the Shuffle was forwarded. A ShuffleReply is passed back only if it comes from this peer. */
  next: PeerId;
  readonly sinceMs: number;
}

export class ShuffleRoutes {
  readonly #max: number;
  readonly #memoryMs: number;
  /** The routes, oldest first. An array, because it is short and usually empty. */
  readonly #walks: Walk[] = [];

  constructor(max: number, memoryMs: number) {
    this.#max = max;
    this.#memoryMs = memoryMs;
  }

  /** Records a route. A walk that passes this node twice keeps its first return route, which is shorter. */
  remember(origin: PeerId, nonce: number, previous: PeerId, next: PeerId, nowMs: number): void {
    this.#expire(nowMs);
    for (const walk of this.#walks) {
      if (walk.nonce !== nonce || walk.origin !== origin) continue;
      walk.next = next;
      return;
    }
    if (this.#walks.length >= this.#max) this.#walks.shift();
    this.#walks.push({ origin, nonce, previous, next, sinceMs: nowMs });
  }

  /** Returns where the reply that `from` sent goes next, and forgets the walk. */
  take(origin: PeerId, nonce: number, from: PeerId, nowMs: number): PeerId | undefined {
    this.#expire(nowMs);
    const at = this.#walks.findIndex((walk) => walk.nonce === nonce && walk.origin === origin && walk.next === from);
    return at < 0 ? undefined : this.#walks.splice(at, 1)[0]?.previous;
  }

  clear(): void {
    this.#walks.length = 0;
  }

  #expire(nowMs: number): void {
    let old = 0;
    for (const { sinceMs } of this.#walks) {
      if (nowMs - sinceMs < this.#memoryMs) break;
      old += 1;
    }
    if (old > 0) this.#walks.splice(0, old);
  }
}
