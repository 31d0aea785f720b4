/** The open watches, pokes and barriers between this node and one peer. State only; router.ts has the logic. */
import type { HearsayError } from '../../../base/errors.ts';
import type { FactBacklog } from '../../../runtime/host/subscriptions/fact-backlog.ts';
import type { Subscriber } from '../../../runtime/host/subscriptions/incoming-subscriptions.ts';
import type { Watcher } from '../../../runtime/common/remote-agent-interfaces.ts';
import type { NodeMessage } from './messages.ts';

/** A peer's watch, with the time at which it arrived. */
export type WatchMessage = Extract<NodeMessage, { type: 'Watch' }> & { readonly atMs: number };

/** A watch that this node has on the peer. */
export interface OutgoingWatch {
  readonly topic: string;
  readonly path: string | (() => string);
  readonly watcher: Watcher;
  /** Whether the peer has answered the watch on the current link. */
  answered: boolean;
  /** Whether the last answer was a refusal. The watch remains, because an acceptance may follow. */
  refused: boolean;
}

/** A poke from this node that awaits its answer. */
export interface OutgoingPoke {
  readonly message: Uint8Array;
  /** False while it waits for a link. */
  isSent: boolean;
  readonly answer: (refused: string | undefined) => void;
  readonly cancel: () => void;
}

/** A flush barrier that this node sent to the peer, and that has not completed yet. */
export interface OutgoingBarrier {
  /** Completes or fails the barrier. Only the first call counts. */
  finish(error?: HearsayError): void;
  /** Whether the peer has acknowledged. The barrier completes once earlier local events are processed, too. */
  answered: boolean;
}

/** The open watches, pokes and barriers with one peer, in both directions. It lasts while a link or a request does. */
export class PeerOpenRequests {
  up = false;
  wanted = false;
  readonly watches: Map<number, OutgoingWatch> = new Map();
  readonly pokes: Map<number, OutgoingPoke> = new Map();
  /** The flush barriers that this node sent and that have not completed, by number, oldest first. */
  readonly barriers: Map<number, OutgoingBarrier> = new Map();
  readonly subscribers: Map<number, Subscriber> = new Map();
  /** The peer's watches that were refused on this link. They can be accepted later, without another request. */
  readonly refused: Map<number, WatchMessage> = new Map();
  /** The peer's unanswered watches, each with whether refusals were reconsidered meanwhile. */
  readonly undecided: Map<WatchMessage, boolean> = new Map();
  /** Facts that wait for a congested link to the peer. Created with the peer's first subscription. */
  backlog: FactBacklog | undefined;
  /** The peer's watches that are active or unanswered. One that the peer has left counts while it is queued. */
  watchesServed = 0;
  /** The peer's pokes that we have not answered yet. */
  pokesServed = 0;
  /** Address records that came over this link. */
  records = 0;
  /** Find requests sent on this link. Each allows the peer one more address record. */
  finds = 0;
  /** The number of the peer's latest barrier, until it is acknowledged. */
  asked: number | undefined;
  /** Whether the local events before the peer's barrier are being processed. */
  isDraining = false;
  /** Whether the local events before the barrier `asked` are processed. Only watches may still be unanswered. */
  isDrained = false;
  #last: number;

  /** @param last the number before the first one. Tests use it to start near the wrap-around */
  constructor(last = 0) {
    this.#last = last;
  }

  /** A free number for the next watch, poke or barrier. After 2^32 - 1 comes 0. */
  number(): number {
    do this.#last = (this.#last + 1) >>> 0;
    while (this.watches.has(this.#last) || this.pokes.has(this.#last) || this.barriers.has(this.#last));
    return this.#last;
  }

  /** Whether nothing is open in either direction. Refused watches count, since one may arrive before `up` is set. */
  get isIdle(): boolean {
    const isAsking = this.watches.size + this.pokes.size + this.barriers.size > 0;
    return !isAsking && this.watchesServed + this.pokesServed + this.refused.size === 0;
  }
}
