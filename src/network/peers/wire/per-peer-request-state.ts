/** The open watches, pokes and barriers between this node and one peer. State only; router.ts has the logic. */
import type { HearsayError } from '../../../base/errors.ts';
import type { FactBacklog } from '../../../runtime/host/subscriptions/fact-backlog.ts';
import type { Subscriber } from '../../../runtime/host/subscriptions/incoming-subscriptions.ts';
import type { Watcher } from '../../../runtime/broadcast/remote-agent-interfaces.ts';
import type { NodeMessage } from './messages.ts';

export type WatchMessage = Extract<NodeMessage, { type: 'Watch' }>;

/** A watch that this node has on the peer. */
export interface OutgoingWatch {
  readonly topic: string;
  readonly path: string;
  readonly watcher: Watcher;
  /** Whether the peer has answered the watch on the current link. */
  answered: boolean;
  /**
   * Whether the peer's last answer to this watch was a refusal. A refused watch stays open, because the peer may accept
   * it later.
   */
  refused: boolean;
}

/** A poke from this node that awaits its answer. */
export interface OutgoingPoke {
  /** The encoded poke while it waits for a link. `undefined` once sent. */
  message: Uint8Array | undefined;
  readonly answer: (refused: string | undefined) => void;
  readonly cancel: () => void;
}

/** A flush barrier that this node sent to the peer, and that has not completed yet. */
export interface OutgoingBarrier {
  /**
   * Completes or fails this flush barrier: the wait for the peer to process all earlier messages. Only the first call
   * counts.
   */
  finish(error?: HearsayError): void;
  /**
   * Whether the peer has confirmed that it processed all messages before this flush barrier. The barrier completes once
   * this node has processed its own queued events, too.
   */
  answered: boolean;
}

/**
 * This node's open watches, pokes and flush barriers with one peer, in both directions. This object exists while there
 * is a link or an open request.
 */
export class PeerOpenRequests {
  up = false;
  wanted = false;
  readonly watches: Map<number, OutgoingWatch> = new Map();
  readonly pokes: Map<number, OutgoingPoke> = new Map();
  /** The flush barriers that this node sent and that have not completed, by number, oldest first. */
  readonly barriers: Map<number, OutgoingBarrier> = new Map();
  readonly subscribers: Map<number, Subscriber> = new Map();
  /**
   * The peer's subscription requests that this node has refused on the current link, by subscription number. They are
   * remembered so that this node can still accept them later, without the peer asking again.
   */
  readonly refused: Map<number, WatchMessage> = new Map();
  /**
   * The peer's subscription requests that await an agent's answer. The value is true if the node has been asked to
   * reconsider its refusals in the meantime.
   */
  readonly undecided: Map<WatchMessage, boolean> = new Map();
  /** Facts that wait for a congested link to the peer. Created with the peer's first subscription. */
  backlog: FactBacklog | undefined;
  /**
   * The number of the peer's subscriptions to local agents, both active ones and requests that await an answer. The
   * limit `maxWatchesPerPeer` applies to it. If the peer unsubscribes while its request is still in an agent's event
   * queue, the request counts until it has been handled.
   */
  watchesServed = 0;
  /** The peer's pokes that we have not answered yet. */
  pokesServed = 0;
  /**
   * The number of address records received on the current link, which is limited because each costs a signature check.
   */
  records = 0;
  /**
   * How many address records this node has requested on this link, with Find messages. Each request raises by one the
   * number of records that the peer may send.
   */
  finds = 0;
  /**
   * The number of the peer's latest Barrier message, which asks this node to confirm all earlier messages. `undefined`
   * once it is acknowledged.
   */
  asked: number | undefined;
  /**
   * True while this node works through the local events that were already queued when a flush barrier arrived from the
   * peer. The barrier asks this node to confirm that it has processed all of the peer's earlier messages, so the
   * confirmation must wait for those events.
   */
  isDraining = false;
  /**
   * Whether this node has processed all events that were in its queue when the peer's latest flush barrier arrived. The
   * barrier is acknowledged once this is true and the peer has accepted or refused each subscription that this node has
   * requested from it.
   */
  isDrained = false;
  #last: number;

  /**
   * Starts without open requests.
   * @param last requests are numbered from `last + 1`. Tests use it to start near the wrap-around at 2^32
   */
  constructor(last = 0) {
    this.#last = last;
  }

  /**
   * Returns an id for our next watch, poke or flush barrier, which no open request to this peer has. The ids count up,
   * and after 2^32 - 1 comes 0.
   */
  number(): number {
    do this.#last = (this.#last + 1) >>> 0;
    while (this.watches.has(this.#last) || this.pokes.has(this.#last) || this.barriers.has(this.#last));
    return this.#last;
  }

  /**
   * Whether no watch, poke or flush barrier is open in either direction, so that this object can be discarded if there
   * is no link. A watch from the peer that this node refused counts as open, because it is reconsidered later and may
   * then be accepted. It must not be discarded if it arrived on a new link before that link was recorded as up.
   */
  get isIdle(): boolean {
    const isAsking = this.watches.size + this.pokes.size + this.barriers.size > 0;
    return !isAsking && this.watchesServed + this.pokesServed + this.refused.size === 0;
  }
}
