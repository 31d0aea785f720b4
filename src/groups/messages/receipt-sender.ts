/**
 * Sends delivery receipts once messages are on this device's disk. An author who is a neighbour, and whose release
 * supports it, gets an unsigned Receipt record over the link. For all other authors, a moment later, the core sends its
 * version vector in a `have`, or broadcasts a signed ephemeral message of the kind `got`. I/O adapter.
 */
import type { Clock } from '../../base/clock.ts';
import type { PeerId } from '../../base/ids.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import { RECEIPT_MS } from '../../runtime/broadcast/flooder.ts';
import type { Broadcast } from '../../runtime/broadcast/broadcast.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';

/**
 * How long delivery receipts for different authors are collected, in ms, so that one broadcast (the ephemeral message
 * `got`) confirms the messages of them all (our choice).
 */
const GATHER_MS = 300;

export interface ReceiptSenderPort {
  readonly our: PeerId;
  readonly clock: Clock;
  topic(): Pick<Broadcast, 'sendReceipt' | 'hurryReceipts'>;
  /**
   * The unsigned receipt for an author who is a neighbour: the element of this device's version vector for that author.
   * It is `undefined` if the author gets no receipt, or has other devices, which need a signed broadcast.
   */
  lineFor(author: PeerId): readonly number[] | undefined;
  /**
   * Asks the group's core to confirm to these authors which of their messages this device has, by an anti-entropy
   * `have` or a signed broadcast.
   */
  sendReceipts(authors: readonly PeerId[]): void;
}

/**
 * The delivery receipts to send, by author: the element of this device's version vector for that author. It is
 * `undefined` if an unsigned receipt over a link will not do, as for an author with other devices, which need a signed
 * broadcast.
 */
export type DueReceipts = ReadonlyMap<PeerId, readonly number[] | undefined>;

export class ReceiptSender {
  readonly #port: ReceiptSenderPort;
  /**
   * Authors who are owed a delivery receipt, and could not be sent an unsigned one over a direct link. They are
   * collected for a moment, and the core then sends their receipts together.
   */
  readonly #waiting = new Set<PeerId>();
  /** When the last delivery receipt for each neighbour was handed to the group's topic for sending, in ms. */
  readonly #handedMs = new Map<PeerId, number>();

  constructor(port: ReceiptSenderPort) {
    this.#port = port;
  }

  /**
   * Computes the delivery receipts for the messages that an event of the core has stored. Call it right after the
   * event. By the time the event is on disk, the log may hold later messages that are not, and a receipt must not
   * confirm those.
   */
  dueFor(updates: readonly GroupUpdate[]): DueReceipts {
    const due = new Map<PeerId, readonly number[] | undefined>();
    for (const one of updates)
      if (one.type === 'messages')
        for (const { author } of one.entries)
          if (author !== this.#port.our && !due.has(author)) due.set(author, this.#port.lineFor(author));
    return due;
  }

  /** Sends the receipts for the messages that an event has stored. Call it once that event is on disk. */
  send(due: DueReceipts): void {
    for (const [author, line] of due)
      if (line !== undefined && this.#port.topic().sendReceipt(author, encodePayload(line)))
        this.#handedMs.set(author, this.#port.clock.now());
      else this.#gather(author);
  }

  /**
   * Notes a lost neighbour. If the last delivery receipt for it is so recent that it may not have left this device, the
   * group's core is asked to send another.
   */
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
