/**
 * Our subscriptions to the peers that we want to hear. A lost link or a refusal does not end one: the host asks again,
 * or the peer says yes later. Pure.
 */
import type { PeerId } from '../../base/ids.ts';

/** One state per peer we want to hear, so never more than there are pals and neighbours. */
export class OutgoingWatches {
  /** `kicked`: it waits for another try. */
  readonly #states: Map<PeerId, 'watching' | 'kicked'> = new Map();

  peers(): Iterable<PeerId> {
    return this.#states.keys();
  }

  /** Whether we subscribe to that peer. It may have refused for now. */
  watches(peer: PeerId): boolean {
    return this.#states.get(peer) === 'watching';
  }

  /** @returns what has to be done now that a peer is wanted or not */
  review(peer: PeerId, wanted: boolean): 'watch' | 'leave' | 'rest' | undefined {
    const state = this.#states.get(peer);
    if (wanted === (state !== undefined)) return undefined;
    if (state === undefined) {
      this.#states.set(peer, 'watching');
      return 'watch';
    }
    this.#states.delete(peer);
    return state === 'kicked' ? 'rest' : 'leave';
  }

  /** @returns whether there was a subscription */
  kicked(peer: PeerId): boolean {
    const watched = this.watches(peer);
    if (watched) this.#states.set(peer, 'kicked');
    return watched;
  }

  /** @returns whether to ask again. Not when the peer is no longer wanted, nor when it was asked meanwhile. */
  retry(peer: PeerId): boolean {
    const waits = this.#states.get(peer) === 'kicked';
    if (waits) this.#states.set(peer, 'watching');
    return waits;
  }
}
