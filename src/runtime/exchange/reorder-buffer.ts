/**
 * A reorder buffer, which gives each link FIFO order. A peer names its rumors in the order of its log, but an offered
 * one arrives a round trip after a pushed one, or from another peer. So a rumor waits here until all that its sender
 * has named before it have arrived. It is unacknowledged meanwhile, and a crash or a lost link brings it again.
 * Sans-I/O.
 */
import type { Peer } from './peer.ts';
import type { OpenOffer } from './receive-window.ts';
import type { Wanted } from './wanted-rumors.ts';

/** How long a missing rumor holds up its sender's later ones (our choice: a relay's restart, or 1 MB on a bad link). */
export const ORDER_WAIT_MS = 60_000;
/** A peer is asked for at most this much beyond its first missing rumor (our choice: a TCP connection's buffer). */
export const REQUEST_WINDOW_BYTES: number = 4 * 1024 * 1024;
/** The most bytes of one app that wait in RAM (our choice: three such windows, which the log takes in one turn). */
export const MAX_EARLY_BYTES: number = 12 * 1024 * 1024;
/** An Offer can claim any size, so one rumor counts as this much at most. */
const MAX_CLAIMED_BYTES: number = REQUEST_WINDOW_BYTES / 4;

export interface ReorderPort {
  /** Logs a Rumor record whose turn has come. @returns `false` if the log has no room now */
  take(from: Peer, record: Uint8Array): boolean;
  /** Whether the peer's outbox may have rumors that this node has yet to read. */
  hasUnreadOutbox(from: Peer, upTo: Uint8Array | undefined): boolean;
  lacks(id: Uint8Array): boolean;
  /** At least this many rumors of the peer are missing, and its later ones have stopped waiting for them. */
  overtaken(from: Peer, count: number): void;
}

/** Rumors that a peer has only in its outbox. `id` is that of the newest. It holds back the Ack as an Offer does. */
interface Gap {
  id: Uint8Array;
  number: 0 | undefined;
  /** The peer has left these rumors to its outbox, and so reports no loss. */
  isOwed: boolean;
  /** For rumors that this device inherits, in place of an id: the place in the outbox at which they end. */
  upTo: Uint8Array | undefined;
}

interface Queue {
  /** The rumors that the peer has named and the log lacks, in its order, each with its record if that came early. */
  readonly rumors: Map<Wanted, Uint8Array | undefined>;
  earlyCount: number;
  gap: Gap | undefined;
  /** Since when something has waited without any progress. */
  stalledSinceMs: number | undefined;
}

export class ReorderBuffer {
  readonly #port: ReorderPort;
  readonly #queues = new Map<Peer, Queue>();
  #bytes = 0;

  constructor(port: ReorderPort) {
    this.#port = port;
  }

  /** The peer has named a missing rumor. */
  expect(from: Peer, wanted: Wanted): void {
    const { rumors } = this.#queueOf(from);
    if (!rumors.has(wanted)) rumors.set(wanted, undefined);
  }

  /** The peer cannot bring a rumor that it has named. */
  cancel(from: Peer, wanted: Wanted): void {
    const queue = this.#queues.get(from);
    if (queue !== undefined) this.#remove(queue, wanted);
  }

  /** Whether a rumor from this peer would overtake another. */
  isEarly(from: Peer, wanted: Wanted | undefined): boolean {
    const queue = this.#queues.size === 0 ? undefined : this.#queues.get(from);
    if (queue === undefined) return false;
    const first = this.#firstOf(queue);
    return queue.gap !== undefined || (first !== undefined && first !== wanted);
  }

  /** Keeps a copy of an early record. @returns `false` if there is no room */
  buffer(from: Peer, wanted: Wanted, record: Uint8Array): boolean {
    const queue = this.#queueOf(from);
    if (queue.rumors.get(wanted) !== undefined) return true;
    if (this.#bytes + record.length > MAX_EARLY_BYTES) return false;
    queue.rumors.set(wanted, new Uint8Array(record));
    queue.earlyCount += 1;
    this.#bytes += record.length;
    return true;
  }

  isBuffering(from: Peer): boolean {
    return (this.#queues.get(from)?.earlyCount ?? 0) > 0;
  }

  /** The rumors that the peer has named and that have not arrived, in its order. */
  missingOf(from: Peer): readonly Wanted[] {
    const missing: Wanted[] = [];
    for (const [wanted, record] of this.#queues.get(from)?.rumors ?? [])
      if (record === undefined && wanted.number === undefined) missing.push(wanted);
    return missing;
  }

  /**
   * Takes from the peer's `asks` those whose answers the buffer could hold, in the peer's order. There are none during
   * a gap, since the outbox may bring the same rumors.
   */
  takeRequests(from: Peer): readonly OpenOffer[] {
    const queue = this.#queues.get(from);
    if (queue?.gap !== undefined) return [];
    const asks = new Set(from.receiving.asks.splice(0).filter(({ number }) => number === undefined));
    const due: OpenOffer[] = [];
    // A lone sender may use the whole buffer.
    const windowBytes = this.#queues.size > 1 ? REQUEST_WINDOW_BYTES : MAX_EARLY_BYTES;
    let bytes = 0;
    for (const wanted of queue?.rumors.keys() ?? []) {
      if (asks.delete(wanted)) (bytes < windowBytes ? due : from.receiving.asks).push(wanted);
      if (wanted.number === undefined) bytes += Math.min(wanted.bytes, MAX_CLAIMED_BYTES);
    }
    // The rest have left the queue at a timeout.
    return [...asks, ...due];
  }

  /** Makes the peer's rumors wait for its outbox, which has earlier ones, up to this id. */
  openGap(from: Peer, id: Uint8Array, isOwed: boolean, upTo?: Uint8Array): void {
    const open = this.#queues.get(from)?.gap;
    const gap: Gap = { id, number: undefined, isOwed, upTo };
    if (open !== undefined) {
      open.id = id;
      open.isOwed ||= isOwed;
      open.upTo = upTo;
    } else if (this.#port.hasUnreadOutbox(from, upTo)) {
      from.receiving.wait(gap);
      this.#queueOf(from).gap = gap;
    } else this.#reportIfUnfilled(from, gap);
  }

  /** An outbox can lack its rumors although it is read to its end, since its writer has yet to reach the relay. */
  #reportIfUnfilled(from: Peer, { id, isOwed }: Gap): void {
    if (isOwed && this.#port.lacks(id)) this.#port.overtaken(from, 1);
  }

  /** The id of the newest rumor for which the peer's link waits. */
  gapOf(from: Peer): Uint8Array | undefined {
    return this.#queues.size === 0 ? undefined : this.#queues.get(from)?.gap?.id;
  }

  /** The peer's outbox has brought rumors. @param isFilled the gap's newest rumor has arrived */
  narrowGap(from: Peer, isFilled: boolean): void {
    const queue = this.#queueOf(from);
    queue.stalledSinceMs = undefined;
    if (isFilled) closeGap(queue);
  }

  /** Stops waiting for the peer's missing rumors, and logs those that have waited for them. */
  giveUp(from: Peer): void {
    const queue = this.#queueOf(from);
    const missing = this.missingOf(from);
    for (const wanted of missing) this.#remove(queue, wanted);
    const count = missing.length + Number(queue.gap !== undefined);
    closeGap(queue);
    if (count > 0) this.#port.overtaken(from, count);
    this.#drain(from, queue);
  }

  /** The subscription to the peer has ended. */
  left(from: Peer): void {
    for (const record of this.#queues.get(from)?.rumors.values() ?? []) this.#bytes -= record?.length ?? 0;
    this.#queues.delete(from);
  }

  /** Logs the rumors whose turn has come. One peer's rumor may be the one for which another's wait. */
  release(): void {
    for (let hasMoved = this.#queues.size > 0; hasMoved;) {
      hasMoved = false;
      for (const [from, queue] of this.#queues) hasMoved = this.#drain(from, queue) || hasMoved;
    }
  }

  /** Ends the waits that are over. @returns the time of the next timeout, in ms since 1970 */
  advance(nowMs: number): number {
    if (this.#queues.size === 0) return Infinity;
    for (const [from, queue] of this.#queues) {
      if (queue.gap !== undefined && !this.#port.hasUnreadOutbox(from, queue.gap.upTo)) {
        this.#reportIfUnfilled(from, queue.gap);
        closeGap(queue);
      }
      if (Math.abs(nowMs - (queue.stalledSinceMs ?? nowMs)) >= ORDER_WAIT_MS) this.#timedOut(from, queue);
    }
    this.release();
    let dueMs = Infinity;
    for (const queue of this.#queues.values()) {
      if (queue.earlyCount === 0 && queue.gap === undefined) continue;
      queue.stalledSinceMs ??= nowMs;
      dueMs = Math.min(dueMs, queue.stalledSinceMs + ORDER_WAIT_MS);
    }
    return dueMs;
  }

  /** No rumor was requested during a gap, so those behind it have a wait of their own. */
  #timedOut(from: Peer, queue: Queue): void {
    if (queue.gap === undefined) return this.giveUp(from);
    closeGap(queue);
    this.#port.overtaken(from, 1);
  }

  /** @returns whether it has logged any rumor */
  #drain(from: Peer, queue: Queue): boolean {
    let hasMoved = false;
    for (let first = this.#firstOf(queue); first && queue.gap === undefined; first = this.#firstOf(queue)) {
      const record = queue.rumors.get(first);
      if (record === undefined || !this.#port.take(from, record)) break;
      this.#remove(queue, first);
      hasMoved = true;
    }
    if (queue.rumors.size === 0 && queue.gap === undefined) this.#queues.delete(from);
    return hasMoved;
  }

  #firstOf(queue: Queue): Wanted | undefined {
    for (const wanted of queue.rumors.keys()) {
      if (wanted.number === undefined) return wanted;
      this.#remove(queue, wanted);
    }
    return undefined;
  }

  #remove(queue: Queue, wanted: Wanted): void {
    const record = queue.rumors.get(wanted);
    if (queue.rumors.delete(wanted) && queue.gap === undefined) queue.stalledSinceMs = undefined;
    if (record === undefined) return;
    queue.earlyCount -= 1;
    this.#bytes -= record.length;
  }

  #queueOf(from: Peer): Queue {
    let queue = this.#queues.get(from);
    if (queue === undefined) {
      queue = { rumors: new Map(), earlyCount: 0, gap: undefined, stalledSinceMs: undefined };
      this.#queues.set(from, queue);
    }
    return queue;
  }
}

function closeGap(queue: Queue): void {
  if (queue.gap !== undefined) queue.gap.number = 0;
  queue.gap = undefined;
  queue.stalledSinceMs = undefined;
}
