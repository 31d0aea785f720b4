/** Waits until the connected subscribers have acknowledged an agent's current rumors, so that the agent can stop. */
import type { Exchange, RelayTerms } from '../../exchange/exchange.ts';
import type { Peer } from '../../exchange/peer.ts';
import type { PeerId } from '../../../base/ids.ts';

export class ShutdownAckBarrier {
  readonly #exchange: Exchange<RelayTerms>;
  readonly #last: number;
  readonly #nudge: (peer: PeerId) => void;
  /**
   * Each subscriber's count of sent records when it was last asked for an immediate Ack. Only more records repeat that.
   */
  readonly #nudged = new Map<Peer, number>();
  readonly done: () => void;

  /** @param nudge asks a peer to acknowledge at once. Peers otherwise delay their Acks by up to a second */
  constructor(exchange: Exchange<RelayTerms>, nudge: (peer: PeerId) => void, done: () => void) {
    this.#exchange = exchange;
    this.#last = exchange.last;
    this.#nudge = nudge;
    this.done = done;
  }

  /** The count of unacknowledged rumors for each subscriber. */
  get left(): ReadonlyMap<PeerId, number> {
    return new Map([...this.#exchange.unacknowledged(this.#last)].map(([{ id }, count]) => [id as PeerId, count]));
  }

  /**
   * Asks the subscribers with unacknowledged rumors to acknowledge at once. Call this after each turn.
   * @returns whether all rumors are acknowledged
   */
  advance(): boolean {
    const waiting = [...this.#exchange.unacknowledged(this.#last).keys()];
    for (const peer of waiting) {
      if (this.#nudged.get(peer) === peer.sending.sent) continue;
      this.#nudged.set(peer, peer.sending.sent);
      this.#nudge(peer.id as PeerId);
    }
    return waiting.length === 0;
  }
}

/** Merges the counts of unacknowledged rumors from several sources, which may overlap. */
export function highestCounts(counts: readonly (readonly [PeerId, number])[]): ReadonlyMap<PeerId, number> {
  return new Map(counts.toSorted(([, one], [, other]) => one - other));
}
