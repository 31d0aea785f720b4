/** Tracks which peers subscribe to one agent's rumors, and reports when one comes or goes. */
import type { PeerId } from '../../../base/ids.ts';
import type { Subscriber } from './incoming-subscriptions.ts';

export interface ListenersPort {
  up(peer: PeerId): void;
  /**
   * Called when a peer no longer subscribes to the agent's rumors.
   * @param kicked whether this node ended the peer's last subscription
   */
  down(peer: PeerId, kicked: boolean): void;
}

/** The set of subscribed peers. `limits.maxWatchesPerPeer` and `limits.maxLinks` bound its size. */
export class RumorSubscriberTracker {
  /** The number of open subscriptions by peer. */
  readonly #open = new Map<PeerId, number>();
  readonly #ports = new Set<ListenersPort>();

  get peers(): readonly PeerId[] {
    return [...this.#open.keys()];
  }

  /** Calls `up` for each current subscriber, then reports every change. */
  subscribe(port: ListenersPort): void {
    this.#ports.add(port);
    for (const peer of this.peers) port.up(peer);
  }

  add(subscriber: Subscriber): void {
    if (subscriber.ended) return;
    const { peer } = subscriber;
    const before = this.#open.get(peer) ?? 0;
    this.#open.set(peer, before + 1);
    if (before === 0) for (const port of this.#ports) port.up(peer);
    subscriber.onEnd((how) => this.#ended(peer, how === 'kicked' || how === 'slow-reader'));
  }

  #ended(peer: PeerId, kicked: boolean): void {
    const open = (this.#open.get(peer) ?? 0) - 1;
    if (open > 0) return void this.#open.set(peer, open);
    this.#open.delete(peer);
    for (const port of this.#ports) port.down(peer, kicked);
  }
}
