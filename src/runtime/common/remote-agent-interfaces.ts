/** The interfaces through which broadcasts and agents reach other nodes. The network layer implements them. */
import type { PeerId } from '../../base/ids.ts';

/** Access to the agents and broadcasts of other nodes. `topic` is always the hashed name that is used on the wire. */
export interface RemoteAgents {
  /** Subscribes to a path at a peer. A function is asked for the path on each link. */
  watch(peer: PeerId, topic: string, path: string | (() => string), watcher: Watcher): RemoteWatch;
  /** Closes the link to a peer that exhausts a shared resource. */
  disconnect(peer: PeerId, reason: string): void;
  /** Asks a peer to confirm all earlier messages, which also makes it send its Acks at once. */
  barrier?(peer: PeerId, done: () => void): void;
  /** Calls `Host.watched` again for refused watches. `paths` and `peer` narrow the selection; the default is all. */
  reconsider(topic: string, paths?: readonly string[], peer?: PeerId): void;
  /** Sends a poke to a peer, and calls `answer` exactly once. */
  poke(
    peer: PeerId,
    topic: string,
    mark: string,
    payload: Uint8Array,
    answer: (refused: string | undefined) => void,
  ): void;
}

/**
 * Receives a peer's replies to a watch. After a refusal, `acked` may be called again with an acceptance. No call
 * follows `kicked`.
 */
export interface Watcher {
  acked(refused: string | undefined): void;
  fact(mark: string, payload: Uint8Array): void;
  /**
   * Receives a frame of rumors.
   * @throws RangeError for a frame that violates the wire protocol
   */
  rumors(frame: Uint8Array): void;
  /** The link went down. The subscription survives: it is requested again on the next link, and `acked` runs again. */
  lost(): void;
  kicked(reason: string): void;
}

/** This node's subscription at another node. */
export interface RemoteWatch {
  /** Sends a frame of Acks and Wants in reply to the peer's rumors. */
  receipts(frame: Uint8Array): void;
  end(): void;
}

/** A peer's subscription at this node. */
export interface RemoteSubscriber {
  readonly peer: PeerId;
  readonly path: string;
  readonly sink: {
    /**
     * Sends a frame of rumors. The frame is valid only until the call returns.
     * @returns `false` if the link is now full
     */
    rumors?(frame: Uint8Array): boolean;
  };
  /** Receives the subscriber's frames of Acks and Wants. */
  receipts: (frame: Uint8Array) => void;
  /** Called when a full link has room again. */
  onDrained: () => void;
  /** Ends the subscription. With `kickReason`, the peer is told why, in a kick message. */
  end(kickReason?: string): void;
  /** Calls back when the subscription ends, or at once if it has already ended. */
  onEnd(ending: () => void): void;
}
