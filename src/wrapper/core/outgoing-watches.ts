/**
 * The state of this node's subscriptions to the peers that `hear` allows. A subscription outlasts a lost link, since
 * the host renews it after reconnecting. It also outlasts a refusal, since the request stays open and the peer may
 * accept it later. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';

/** One state for each peer that `hear` allows, so the number of pals and neighbours bounds its size. */
export class OutgoingWatches {
  /** The state of the subscription to each peer. `kicked` means that the peer ended it, and a retry is due. */
  readonly #states: Map<PeerId, 'watching' | 'kicked'> = new Map();

  peers(): Iterable<PeerId> {
    return this.#states.keys();
  }

  /** Whether this node has an open watch at the peer, which may have refused it for now. */
  watches(peer: PeerId): boolean {
    return this.#states.get(peer) === 'watching';
  }

  /**
   * Notes whether `hear` allows the peer.
   * @returns the action to take, if any. `rest` cancels the retry timer
   */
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

  /**
   * Notes that the peer ended this node's subscription.
   * @returns whether there was a subscription
   */
  kicked(peer: PeerId): boolean {
    const watched = this.watches(peer);
    if (watched) this.#states.set(peer, 'kicked');
    return watched;
  }

  /** @returns whether to subscribe again: not if the peer is no longer wanted, or was subscribed to meanwhile */
  retry(peer: PeerId): boolean {
    const waits = this.#states.get(peer) === 'kicked';
    if (waits) this.#states.set(peer, 'watching');
    return waits;
  }
}
