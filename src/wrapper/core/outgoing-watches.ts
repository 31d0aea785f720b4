/**
 * The state of this node's subscriptions to the peers that `hear` allows. A subscription outlasts a lost link, since
 * the host renews it after reconnecting. It also outlasts a refusal, since the request stays open and the peer may
 * accept it later. Sans-I/O.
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

  /**
   * Whether this node has asked to subscribe to the peer, and that request still stands. A refused request also stands,
   * because the peer may accept it later.
   */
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
   * Marks this node as subscribing again to a peer that had ended its subscription.
   * @returns whether the caller should send the request: false if `hear` no longer allows the peer, or if this node has
   *   already resubscribed
   */
  retry(peer: PeerId): boolean {
    const waits = this.#states.get(peer) === 'kicked';
    if (waits) this.#states.set(peer, 'watching');
    return waits;
  }
}
