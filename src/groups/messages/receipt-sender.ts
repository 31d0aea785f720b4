/**
 * Sends delivery receipts, which tell the author of a message that it is on this device's disk. An author who is a
 * neighbour, and whose release supports it, gets an unsigned Receipt record over the link. Receipts for all other
 * authors are collected briefly. The group's core then sends them together, either as its version vector in an
 * anti-entropy `have`, or by broadcasting a signed ephemeral message. I/O adapter.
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
   * Returns the content of a delivery receipt that goes unsigned over the direct link to `author`. It says which of
   * that author's messages this device has, in the form that the version vector uses.
   * @returns `undefined` if no such receipt can be sent, for example because the group is too large for receipts. Also
   *   if the author's person has other devices in the group: they need the receipt too, so it has to be signed and
   *   broadcast
   */
  lineFor(author: PeerId): readonly number[] | undefined;
  /**
   * Asks the group's core to confirm to these authors which of their messages this device has, by an anti-entropy
   * `have` or a signed broadcast.
   */
  sendReceipts(authors: readonly PeerId[]): void;
}

/**
 * The delivery receipts to send, by the author of the received messages. Each value is that author's entry in this
 * device's version vector, which is sent to the author directly, without a signature. The value is `undefined` if such
 * a direct receipt will not do. For example, if the author has several devices, the receipt must be signed and
 * broadcast so that all of them get it.
 */
export type DueReceipts = ReadonlyMap<PeerId, readonly number[] | undefined>;

export class ReceiptSender {
  readonly #port: ReceiptSenderPort;
  /**
   * The authors to whom this device still owes a delivery receipt, because the cheap kind, an unsigned Receipt record
   * on the link to the author, could not be used or may have been lost. {@link GATHER_MS} after the first author is
   * added, the group's core confirms the messages of all of them, by anti-entropy or in one signed broadcast.
   */
  readonly #waiting = new Set<PeerId>();
  /**
   * For each neighbour, when this device last queued a delivery receipt for it, in ms. Receipts are buffered briefly
   * before they are sent, so if the link ends soon after that time, the receipt may have been lost and is sent again.
   */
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

  /**
   * Call it when a peer is no longer a neighbour. Delivery receipts are buffered briefly before they are sent, so a
   * recent one for that peer may have been lost with the link. In that case, this asks the group's core to confirm the
   * peer's messages again, by anti-entropy or a signed broadcast.
   */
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
