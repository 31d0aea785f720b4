/** Bounds the received replies by who has brought them, so that nobody crowds out the others. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import { WARNING_SHARE, type ItemContext } from './item-context.ts';
import { RECORD_BYTES } from './reply-routes.ts';
import { Shares } from './shares.ts';

/** The most bytes of received replies that one friend can bring. Beyond it, further ones are refused (our choice). */
export const MAX_LETTER_BYTES: number = 4 * 1_024 * 1_024;
/** The same for one stranger's direct replies, and for those of all (our choices: a full list of the largest ones). */
export const MAX_STRANGER_BYTES: number = 512 * 1_024;
export const MAX_STRANGERS_BYTES: number = 32 * MAX_STRANGER_BYTES;

/** The start of each stranger's own share. */
const STRANGER = 'stranger ';

export class ReplyRoom {
  readonly #context: ItemContext;
  readonly #read = new Shares();
  readonly #ofStrangers = new Shares();
  /** The app cannot see or remove these, so they must not use up the room for those that it can. */
  readonly #unread = new Shares();

  constructor(context: ItemContext) {
    this.#context = context;
    context.letters.follow((id, letter) => {
      const bytes = RECORD_BYTES + (letter?.payload.length ?? 0);
      const isUnread = letter?.isUnread === true;
      const strangers = letter?.share?.startsWith(STRANGER) === true ? STRANGER : undefined;
      this.#read.set(id, isUnread ? undefined : letter?.share, bytes);
      this.#ofStrangers.set(id, isUnread ? undefined : strangers, bytes);
      this.#unread.set(id, isUnread ? (strangers ?? letter.share ?? context.setup.our) : undefined, bytes);
    });
  }

  shareOfDirect(sender: PeerId): string {
    return this.#context.peers.isPal(sender) ? sender : STRANGER + sender;
  }

  fits(share: string, payloadBytes: number): boolean {
    return this.#usage(share, RECORD_BYTES + payloadBytes) <= 1;
  }

  isCrowded(share: string): boolean {
    return this.#usage(share, 0) >= WARNING_SHARE;
  }

  /** The oldest unread reply beyond the bound of the share that has this one. */
  surplusBeside(id: string): string | undefined {
    const share = this.#unread.ownerOf(id);
    return this.#unread.totalOf(share) > MAX_LETTER_BYTES ? this.#unread.oldestOf(share) : undefined;
  }

  #usage(share: string, addedBytes: number): number {
    const bytes = this.#read.totalOf(share) + addedBytes;
    if (!share.startsWith(STRANGER)) return bytes / MAX_LETTER_BYTES;
    return Math.max(bytes / MAX_STRANGER_BYTES, (this.#ofStrangers.total + addedBytes) / MAX_STRANGERS_BYTES);
  }
}
