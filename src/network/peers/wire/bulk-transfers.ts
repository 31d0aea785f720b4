/**
 * Large answers. Whoever asks names the parcel that it waits for, and only the peer that it asked can send it. Parcels
 * travel beside the frames of a link, and whoever gives one here has sealed it. Shell.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { AnyLinks } from '../../../transport/links/links.ts';

/** Gets a parcel piece by piece. `form` is the sender's word for how it is sealed. */
export type PieceReceiver = (piece: Uint8Array, leftBytes: number, form: number) => void;

/** The label of a parcel: its number, and its form. */
const FORM_AT = 4;

export class BulkTransfers {
  readonly #links: Pick<AnyLinks, 'congested' | 'isCarried' | 'sendParcel'>;
  readonly #awaited = new Map<number, { readonly from: PeerId; readonly take: PieceReceiver }>();
  #last = 0;

  constructor(links: Pick<AnyLinks, 'congested' | 'isCarried' | 'sendParcel'>) {
    this.#links = links;
  }

  /** Waits for a parcel until {@link forget}. @returns its number, for the question */
  expect(from: PeerId, take: PieceReceiver): number {
    this.#last = (this.#last + 1) >>> 0;
    this.#awaited.set(this.#last, { from, take });
    return this.#last;
  }

  forget(number: number): void {
    this.#awaited.delete(number);
  }

  /** Whether too much waits for that peer to read it. */
  isFull(peer: PeerId): boolean {
    return this.#links.congested(peer);
  }

  /** Answers a question. */
  send(to: PeerId, number: number, form: number, parts: readonly Uint8Array[]): void {
    const label = new Uint8Array(FORM_AT + 1);
    new DataView(label.buffer).setUint32(0, number);
    label[FORM_AT] = form;
    this.#links.sendParcel(to, label, parts);
  }

  /** Whether a friend carries the link to that peer. */
  isCarried(peer: PeerId): boolean {
    return this.#links.isCarried(peer);
  }

  /** A piece came. Nobody may wait for it any more. */
  received(from: PeerId, label: Uint8Array, piece: Uint8Array, leftBytes: number): void {
    if (label.length <= FORM_AT) return;
    const awaited = this.#awaited.get(new DataView(label.buffer, label.byteOffset).getUint32(0));
    if (awaited?.from === from) awaited.take(piece, leftBytes, label[FORM_AT]!);
  }
}
