/** What topics and agents need of other nodes. Types only. */
import type { PeerId } from '../../base/ids.ts';

/** The topics and agents on other nodes, by the names that they have on the wire. */
export interface RemoteAgents {
  /** Subscribes. */
  watch(peer: PeerId, topic: string, path: string, watcher: Watcher): RemoteWatch;
  /** Ends the link to a peer that uses up what others need. */
  disconnect(peer: PeerId, reason: string): void;
  /** Calls {@link Host.watched} again for watches that were refused: of these paths or all, by that peer or all. */
  reconsider(topic: string, paths?: readonly string[], peer?: PeerId): void;
  /** Calls `answer` once. */
  poke(
    peer: PeerId,
    topic: string,
    mark: string,
    payload: Uint8Array,
    answer: (refused: string | undefined) => void,
  ): void;
}

/**
 * The other side's answers to a watch. After a refusal, `acked` may come again without one. Nothing comes after
 * `kicked`.
 */
export interface Watcher {
  acked(refused: string | undefined): void;
  fact(mark: string, payload: Uint8Array): void;
  /** A frame of rumors came. @throws RangeError when no honest peer sends it */
  rumors(frame: Uint8Array): void;
  /** The link is down. The peer answers again on the next one. */
  lost(): void;
  kicked(reason: string): void;
}

/** A watch at another node. */
export interface RemoteWatch {
  /** Answers the peer's rumors. */
  receipts(frame: Uint8Array): void;
  end(): void;
}

/** A peer that subscribes to us. */
export interface RemoteSubscriber {
  readonly peer: PeerId;
  readonly path: string;
  readonly sink: {
    /** Sends a frame of rumors, which is valid until the call returns. @returns `false` if the link is full now */
    rumors?(frame: Uint8Array): boolean;
  };
  /** Gets the peer's answers to rumors. */
  receipts: (frame: Uint8Array) => void;
  /** Called when the link has room again. */
  onDrained: () => void;
  /** Ends it. With a reason, the peer gets a kick. */
  end(kickReason?: string): void;
  /** Calls back when it ends, or at once if it has ended. */
  onEnd(ending: () => void): void;
}
