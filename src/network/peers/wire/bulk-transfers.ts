/**
 * Bulk transfers: large responses, such as file chunks, that bypass the frames of a link. The requester allocates a
 * transfer number, and accepts data for it only from the peer that it asked. The link does not encrypt this data, so
 * the sender must have encrypted it. I/O adapter.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { AnyLinks } from '../../../transport/links/links.ts';

/**
 * Receives the next piece of a large response from a peer, such as a file chunk.
 * @param leftBytes how many bytes of the response are still to come
 * @param form a number that identifies the cipher with which the sender encrypted the response
 */
export type PieceReceiver = (piece: Uint8Array, leftBytes: number, form: number) => void;

/**
 * Each piece of a bulk transfer has a small header, its label: a 4-byte transfer number, then one byte that says how
 * the data is encrypted (its form). This is the offset of that byte.
 */
const FORM_AT = 4;

export class BulkTransfers {
  readonly #links: Pick<AnyLinks, 'congested' | 'isRelayed' | 'sendBulk'>;
  readonly #awaited = new Map<number, { readonly from: PeerId; readonly take: PieceReceiver }>();
  #last = 0;

  constructor(links: Pick<AnyLinks, 'congested' | 'isRelayed' | 'sendBulk'>) {
    this.#links = links;
  }

  /**
   * Registers `take` as the receiver of a bulk transfer from a peer, until {@link forget} is called.
   * @returns the transfer's number, which the request to the peer must name
   */
  expect(from: PeerId, take: PieceReceiver): number {
    this.#last = (this.#last + 1) >>> 0;
    this.#awaited.set(this.#last, { from, take });
    return this.#last;
  }

  forget(number: number): void {
    this.#awaited.delete(number);
  }

  /** Whether the link to the peer is congested. */
  isFull(peer: PeerId): boolean {
    return this.#links.congested(peer);
  }

  /**
   * Sends a large response, such as a file chunk, that the caller has already encrypted.
   * @param number the id that the peer chose for this transfer in its request
   * @param form a one-byte code that tells the peer which cipher was used
   */
  send(to: PeerId, number: number, form: number, parts: readonly Uint8Array[]): void {
    const label = new Uint8Array(FORM_AT + 1);
    new DataView(label.buffer).setUint32(0, number);
    label[FORM_AT] = form;
    this.#links.sendBulk(to, label, parts);
  }

  /** Whether the link to the peer is relayed. */
  isRelayed(peer: PeerId): boolean {
    return this.#links.isRelayed(peer);
  }

  /**
   * Passes a received piece of a bulk transfer to the callback that awaits it. Drops the piece if this node has not
   * requested that transfer from this peer.
   */
  received(from: PeerId, label: Uint8Array, piece: Uint8Array, leftBytes: number): void {
    if (label.length <= FORM_AT) return;
    const awaited = this.#awaited.get(new DataView(label.buffer, label.byteOffset).getUint32(0));
    if (awaited?.from === from) awaited.take(piece, leftBytes, label[FORM_AT]!);
  }
}
