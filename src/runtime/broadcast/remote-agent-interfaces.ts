/** The interfaces through which broadcasts and agents reach other nodes. The network layer implements them. */
import type { PeerId } from '../../base/ids.ts';

/** Access to the agents and broadcasts of other nodes. `topic` is always the hashed name that is used on the wire. */
export interface RemoteAgents {
  /** Subscribes to a path at a peer. */
  watch(peer: PeerId, topic: string, path: string, watcher: Watcher): RemoteWatch;
  /**
   * Closes the link to a peer that uses too much of a resource that all peers share, such as the table of offered
   * rumors that have not arrived yet.
   */
  disconnect(peer: PeerId, reason: string): void;
  /** Asks a peer to confirm all earlier messages, which also makes it send its Acks at once. */
  barrier?(peer: PeerId, done: () => void): void;
  /**
   * Retries the watches from peers that this node's agent or broadcast refused earlier, since it may accept them now.
   * By default all are retried; `paths` and `peer` narrow the selection.
   */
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
  /**
   * Called when the link to the peer at which this node subscribes goes down. The subscription does not end: it is
   * requested again on the next link to that peer, and the callback `acked` then receives the peer's acceptance or
   * refusal again.
   */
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
