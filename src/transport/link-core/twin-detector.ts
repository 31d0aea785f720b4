/**
 * Tells two processes with one identity, twins, from a peer that restarts. Each start draws a Noise static key, and a
 * renewal never returns to an earlier one. So two static keys whose lives overlap belong to two processes.
 *
 * Connection ids rise, and serve as the clock. A handshake proves that its key was in use at some moment between the
 * beginning of the connection and the handshake's end, so a delayed message proves no overlap. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import type { ConnectionId } from './inputs-and-effects.ts';

/** The reason of `misbehaved` for twins. */
export const TWIN = 'twin';
/** The static keys that are remembered of one peer, and so the most replicas that are all told (our choice). */
export const MAX_STATIC_KEYS = 16;

export interface Authentication {
  readonly peer: PeerId;
  readonly staticKey: string;
  readonly connection: ConnectionId;
  /** The newest connection of this node, to any peer. */
  readonly newest: ConnectionId;
}

interface Life {
  /** The key was in use before any connection with a higher id began. */
  from: ConnectionId;
  /** It was still in use after this connection began. */
  until: ConnectionId;
  /** It has a twin, and has not connected since that was noticed. */
  isUntold: boolean;
}

export class TwinDetector {
  readonly #maxPeers: number;
  readonly #lives = new Map<PeerId, Map<string, Life>>();

  constructor(maxPeers: number) {
    this.#maxPeers = maxPeers;
  }

  /** @returns whether the process at the other end has a twin of which it has not been told */
  note({ peer, staticKey, connection, newest }: Authentication): boolean {
    const lives = this.#livesOf(peer);
    const life = lives.get(staticKey) ?? { from: newest, until: connection, isUntold: false };
    life.until = Math.max(life.until, connection);
    lives.delete(staticKey);
    const twins = [...lives.values()].filter((other) => life.from < other.until && other.from < life.until);
    lives.set(staticKey, life);
    keepNewest(lives, MAX_STATIC_KEYS);
    if (twins.length === 0 && !life.isUntold) return false;
    for (const twin of twins) twin.isUntold = true;
    // A further report needs new evidence, so the survivor gets none once its twin has stopped.
    life.from = newest;
    life.isUntold = false;
    return true;
  }

  #livesOf(peer: PeerId): Map<string, Life> {
    const lives = this.#lives.get(peer) ?? new Map<string, Life>();
    this.#lives.delete(peer);
    this.#lives.set(peer, lives);
    keepNewest(this.#lives, this.#maxPeers);
    return lives;
  }
}
