/**
 * Bulk transfers: large responses, such as file chunks, that bypass the frames of a link. The requester allocates a
 * transfer number, and accepts data for it only from the peer that it asked. The link does not encrypt this data, so
 * the sender must have encrypted it. I/O adapter.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { AnyLinks } from '../../../transport/links/links.ts';

/** Receives a bulk transfer piece by piece. `form` is the sender's code for how the data is encrypted. */
export type PieceReceiver = (piece: Uint8Array, leftBytes: number, form: number) => void;

/** The offset of `form` in a transfer's label, after the 4 bytes of the transfer number. */
const FORM_AT = 4;

export class BulkTransfers {
  readonly #links: Pick<AnyLinks, 'congested' | 'isRelayed' | 'sendBulk'>;
  readonly #awaited = new Map<number, { readonly from: PeerId; readonly take: PieceReceiver }>();
  #last = 0;

  constructor(links: Pick<AnyLinks, 'congested' | 'isRelayed' | 'sendBulk'>) {
    this.#links = links;
  }

  /** Awaits a transfer from a peer until {@link forget}. @returns the transfer number, to put into the request */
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

  /** Sends encrypted data under the transfer number that the peer's request named. */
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

  /** Passes a piece to its receiver. Drops it if no such transfer is awaited from this peer. */
  received(from: PeerId, label: Uint8Array, piece: Uint8Array, leftBytes: number): void {
    if (label.length <= FORM_AT) return;
    const awaited = this.#awaited.get(new DataView(label.buffer, label.byteOffset).getUint32(0));
    if (awaited?.from === from) awaited.take(piece, leftBytes, label[FORM_AT]!);
  }
}
