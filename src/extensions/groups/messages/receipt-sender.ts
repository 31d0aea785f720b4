/**
 * Sends delivery receipts, which tell the author of a message that it is on this device's disk. An author who is a
 * neighbour, and whose release supports it, gets an unsigned Receipt record over the link. Receipts for all other
 * authors are collected briefly. The group's core then sends them together, either as its version vector in an
 * anti-entropy `have`, or by broadcasting a signed ephemeral message. I/O adapter.
 */
import type { Clock } from '../../../base/clock.ts';
import type { PeerId } from '../../../base/ids.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { RECEIPT_MS } from '../broadcast/flooder.ts';
import type { Broadcast } from '../broadcast/broadcast.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';

/** Authors whose messages come within this time, in ms, share one `got` (our choice). */
const GATHER_MS = 300;

export interface ReceiptSenderPort {
  readonly our: PeerId;
  readonly clock: Clock;
  topic(): Pick<Broadcast, 'sendReceipt' | 'hurryReceipts'>;
  /** The unsigned receipt for an author. `undefined` if the author needs a signed one, or gets none. */
  lineFor(author: PeerId): readonly number[] | undefined;
  /** Has the core send its receipts to these authors. */
  sendReceipts(authors: readonly PeerId[]): void;
}

/** For each author: its line of this device's version vector, or `undefined` if it needs a signed receipt. */
export type DueReceipts = ReadonlyMap<PeerId, readonly number[] | undefined>;

export class ReceiptSender {
  readonly #port: ReceiptSenderPort;
  /** Authors who wait for {@link ReceiptSenderPort.sendReceipts}. */
  readonly #waiting = new Set<PeerId>();
  /** When a receipt was last queued for each neighbour, in ms. It may be lost if the link ends soon after. */
  readonly #handedMs = new Map<PeerId, number>();

  constructor(port: ReceiptSenderPort) {
    this.#port = port;
  }

  /**
   * The receipts that an event's messages call for. Call it right after the event: by the time of its commit, the log
   * may hold later messages that are not on disk.
   */
  dueFor(updates: readonly GroupUpdate[]): DueReceipts {
    const due = new Map<PeerId, readonly number[] | undefined>();
    for (const one of updates)
      if (one.type === 'messages')
        for (const { author } of one.entries)
          if (author !== this.#port.our && !due.has(author)) due.set(author, this.#port.lineFor(author));
    // Apps write at a high rate, so their entries get a gathered receipt, which needs no line now.
    for (const { author } of updates.flatMap((one) => (one.type === 'apps' ? one.added : [])))
      if (author !== this.#port.our && !due.has(author)) due.set(author, undefined);
    return due;
  }

  /** Sends the receipts for the messages that an event has stored. Call it once that event is on disk. */
  send(due: DueReceipts): void {
    for (const [author, line] of due)
      if (line !== undefined && this.#port.topic().sendReceipt(author, encodePayload(line)))
        this.#handedMs.set(author, this.#port.clock.now());
      else this.#gather(author);
  }

  /** Notes a lost neighbour. If its last receipt may not have left, it gets another by anti-entropy or broadcast. */
  left(peer: PeerId): void {
    const sinceMs = this.#port.clock.now() - (this.#handedMs.get(peer) ?? -Infinity);
    this.#handedMs.delete(peer);
    if (sinceMs <= 2 * RECEIPT_MS) this.#gather(peer);
  }

  /** Sends at once all delivery receipts that are being delayed for batching. */
  flush(): void {
    if (this.#handedMs.size > 0) this.#port.topic().hurryReceipts();
    this.#sendGathered();
  }

  #gather(author: PeerId): void {
    if (this.#waiting.size === 0) this.#port.clock.after(GATHER_MS, () => this.#sendGathered());
    this.#waiting.add(author);
  }

  #sendGathered(): void {
    const authors = [...this.#waiting];
    this.#waiting.clear();
    if (authors.length > 0) this.#port.sendReceipts(authors);
  }
}
