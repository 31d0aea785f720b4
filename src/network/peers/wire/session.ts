/** Everything that is open between us and one peer. State only; the router decides. */
import type { HearsayError } from '../../../base/errors.ts';
import type { FactBacklog } from '../../../runtime/host/subscriptions/backlog.ts';
import type { Subscriber } from '../../../runtime/host/subscriptions/subscriber.ts';
import type { Watcher } from '../../../runtime/broadcast/remote-agents.ts';
import type { NodeMessage } from './messages.ts';

export type WatchMessage = Extract<NodeMessage, { type: 'Watch' }>;

/** One of our watches. */
export interface OutgoingWatch {
  readonly topic: string;
  readonly path: string;
  readonly watcher: Watcher;
  /** On this link. */
  answered: boolean;
  /** The last answer was no. It stands all the same: a yes may follow. */
  refused: boolean;
}

/** One of our pokes. */
export interface OutgoingPoke {
  /** Waits for a link. `undefined` once sent. */
  message: Uint8Array | undefined;
  readonly answer: (refused: string | undefined) => void;
  readonly cancel: () => void;
}

/** A barrier that we asked for. */
export interface OutgoingBarrier {
  /** Only the first call counts. */
  finish(error?: HearsayError): void;
  /** By the peer. We still work off our own events from before the answer. */
  answered: boolean;
}

/** Exists while there is a link or anything is open. */
export class PeerSession {
  up = false;
  wanted = false;
  readonly watches: Map<number, OutgoingWatch> = new Map();
  readonly pokes: Map<number, OutgoingPoke> = new Map();
  /** The barriers that we asked for, oldest first. */
  readonly barriers: Map<number, OutgoingBarrier> = new Map();
  readonly subscribers: Map<number, Subscriber> = new Map();
  /** Watches of the peer that we refused on this link. */
  readonly refused: Map<number, WatchMessage> = new Map();
  /** Facts that wait for the peer to read. Made with its first subscription. */
  backlog: FactBacklog | undefined;
  /**
   * Watches of the peer that stand or are still to be answered, also those it left meanwhile: they wait in an agent's
   * queue.
   */
  watchesServed = 0;
  /** The peer's pokes that we have not answered yet. */
  pokesServed = 0;
  /** Address records that came over this link. */
  records = 0;
  /** How many peers we asked for on this link. */
  finds = 0;
  /** The last barrier that the peer asked for. */
  asked: number | undefined;
  /** The events before a barrier are being worked off. */
  isDraining = false;
  /** The events before `asked` are done. Only watches may still be unanswered. */
  isDrained = false;
  #last: number;

  /** @param last the number before the first one; tests come near the end */
  constructor(last = 0) {
    this.#last = last;
  }

  /** A free number for our next watch, poke or barrier. After 2^32 - 1 comes 0. */
  number(): number {
    do this.#last = (this.#last + 1) >>> 0;
    while (this.watches.has(this.#last) || this.pokes.has(this.#last) || this.barriers.has(this.#last));
    return this.#last;
  }

  /** Nothing is open in either direction. A watch may come, and be refused, before we take the link as up. */
  get isIdle(): boolean {
    const isAsking = this.watches.size + this.pokes.size + this.barriers.size > 0;
    return !isAsking && this.watchesServed + this.pokesServed + this.refused.size === 0;
  }
}
