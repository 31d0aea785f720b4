/**
 * Tells authors that their messages are on this device's disk. Shell. A neighbour who can read it gets a Receipt record
 * in a frame of the topic. For all others, the core sends a `have` or signs a `got` a moment later.
 */
import type { Clock } from '../../base/clock.ts';
import type { PeerId } from '../../base/ids.ts';
import { encodePayload } from '../../marks/payload.ts';
import { RECEIPT_MS } from '../../runtime/broadcast/flooder.ts';
import type { Broadcast } from '../../runtime/broadcast/broadcast.ts';
import type { GroupUpdate } from '../core/updates.ts';

/** Authors whose messages come within this time, in ms, share one `got` (our choice). */
const GATHER_MS = 300;

export interface ReceiptSenderPort {
  readonly our: PeerId;
  readonly clock: Clock;
  topic(): Pick<Broadcast, 'sendReceipt' | 'hurryReceipts'>;
  /** See `directReceipt`. */
  lineFor(author: PeerId): readonly number[] | undefined;
  /** Has the core send its receipts to these authors. */
  sendReceipts(authors: readonly PeerId[]): void;
}

/** By author: its line of our version vector, if it takes that as a receipt. */
export type DueReceipts = ReadonlyMap<PeerId, readonly number[] | undefined>;

export class ReceiptSender {
  readonly #port: ReceiptSenderPort;
  /** Authors who wait for {@link ReceiptSenderPort.sendReceipts}. */
  readonly #waiting = new Set<PeerId>();
  /** When the topic took the last Receipt for each neighbour. */
  readonly #handedMs = new Map<PeerId, number>();

  constructor(port: ReceiptSenderPort) {
    this.#port = port;
  }

  /** Call it right after an event: by the time that it is on disk, the log may hold messages that are not. */
  dueFor(updates: readonly GroupUpdate[]): DueReceipts {
    const due = new Map<PeerId, readonly number[] | undefined>();
    for (const one of updates)
      if (one.type === 'messages')
        for (const { author } of one.entries)
          if (author !== this.#port.our && !due.has(author)) due.set(author, this.#port.lineFor(author));
    return due;
  }

  /** Call it once that event is on disk. */
  send(due: DueReceipts): void {
    for (const [author, line] of due)
      if (line !== undefined && this.#port.topic().sendReceipt(author, encodePayload(line)))
        this.#handedMs.set(author, this.#port.clock.now());
      else this.#gather(author);
  }

  /** A neighbour is gone. If its Receipt may not have left, it gets one through other members. */
  left(peer: PeerId): void {
    const sinceMs = this.#port.clock.now() - (this.#handedMs.get(peer) ?? -Infinity);
    this.#handedMs.delete(peer);
    if (sinceMs <= 2 * RECEIPT_MS) this.#gather(peer);
  }

  /** Sends every receipt that waits. */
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
