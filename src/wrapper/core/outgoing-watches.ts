/**
 * The state of this node's subscriptions to the peers that `hear` allows. A lost link or a refusal does not end one:
 * the host subscribes again, or the peer accepts later. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';

/**
 * Tracks this node's subscription to each peer that `hear` allows. The number of pals and neighbours therefore bounds
 * its size.
 */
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
   * Notes whether `hear` allows the peer, so that this node should subscribe to it.
   * @returns the action to take, if any: `watch` to subscribe, `leave` to unsubscribe, or `rest` to cancel the timer
   *   that would resubscribe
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

  /**
   * Notes an attempt to resubscribe to a peer that had ended this node's subscription.
   * @returns whether to go ahead: false if `hear` no longer allows the peer, or if this node has already resubscribed
   */
  retry(peer: PeerId): boolean {
    const waits = this.#states.get(peer) === 'kicked';
    if (waits) this.#states.set(peer, 'watching');
    return waits;
  }
}
