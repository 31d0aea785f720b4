/** Waits until connected subscribers have acknowledged the rumors that an agent has now, so that it can stop. */
import type { Exchange, RelayTerms } from '../../exchange/exchange.ts';
import type { Peer } from '../../exchange/peer.ts';
import type { PeerId } from '../../../base/ids.ts';

export class AckBarrier {
  readonly #exchange: Exchange<RelayTerms>;
  readonly #last: number;
  readonly #nudge: (peer: PeerId) => void;
  /** How much each subscriber had been sent when we last nudged it. */
  readonly #nudged = new Map<Peer, number>();
  readonly done: () => void;

  /** @param nudge makes the peer acknowledge at once. Otherwise it takes up to a second */
  constructor(exchange: Exchange<RelayTerms>, nudge: (peer: PeerId) => void, done: () => void) {
    this.#exchange = exchange;
    this.#last = exchange.last;
    this.#nudge = nudge;
    this.done = done;
  }

  /** How many rumors each subscriber has yet to acknowledge. */
  get left(): ReadonlyMap<PeerId, number> {
    return new Map([...this.#exchange.unacknowledged(this.#last)].map(([{ id }, count]) => [id as PeerId, count]));
  }

  /** Call this after each turn. @returns whether everything is acknowledged */
  advance(): boolean {
    const waiting = [...this.#exchange.unacknowledged(this.#last).keys()];
    for (const peer of waiting) {
      if (this.#nudged.get(peer) === peer.sent) continue;
      this.#nudged.set(peer, peer.sent);
      this.#nudge(peer.id as PeerId);
    }
    return waiting.length === 0;
  }
}
