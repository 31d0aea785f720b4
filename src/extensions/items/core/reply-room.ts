/** Bounds the received replies by who has brought them, so that nobody crowds out the others. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import { WARNING_SHARE, type ItemContext } from './item-context.ts';
import type { LocalLetter } from './records.ts';
import { RECORD_BYTES } from './reply-routes.ts';
import { Shares } from './shares.ts';

/** The most bytes of received replies that one friend can bring. Beyond it, further ones are refused (our choice). */
export const MAX_LETTER_BYTES: number = 4 * 1_024 * 1_024;
/** The same for one stranger's direct replies, and for those of all (our choices: a full list of the largest ones). */
export const MAX_STRANGER_BYTES: number = 512 * 1_024;
export const MAX_STRANGERS_BYTES: number = 32 * MAX_STRANGER_BYTES;
/** The most bytes of hidden replies from one friend. Beyond it, the oldest go (our choice). */
export const MAX_HIDDEN_BYTES: number = 4 * 1_024 * 1_024;

/** The start of each stranger's own share. */
const STRANGER = 'stranger ';

export class ReplyRoom {
  readonly #context: ItemContext;
  readonly #listed = new Shares();
  readonly #ofStrangers = new Shares();
  /** The app cannot see or remove these, so they must not use up the room for those that it can. */
  readonly #hidden = new Shares();
  /** An earlier version of the app has listed these, and this one cannot read them. */
  readonly #outdated = new Set<string>();

  constructor(context: ItemContext) {
    this.#context = context;
    for (const [id, letter] of context.letters.all())
      if (!letter.isMine && letter.changed === undefined && !context.setup.canRead(letter)) this.#outdated.add(id);
    for (const table of [context.letters, context.notices]) table.follow((id) => this.#account(id));
  }

  trustChanged(): void {
    for (const [id, { by }] of this.#context.letters.all()) if (by !== undefined) this.#account(id);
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

  /** The oldest hidden reply of a share that is beyond its bound. */
  get surplus(): string | undefined {
    const { largest } = this.#hidden;
    return this.#hidden.totalOf(largest) > MAX_HIDDEN_BYTES ? this.#hidden.oldestOf(largest) : undefined;
  }

  #account(id: string): void {
    const context = this.#context;
    const letter = context.letters.get(id);
    if (letter === undefined || letter.isMine) {
      for (const shares of [this.#listed, this.#ofStrangers, this.#hidden]) shares.set(id, undefined);
      return;
    }
    const bytes = RECORD_BYTES + letter.payload.length;
    const isHidden = this.#isHidden(id, letter);
    const strangers = letter.share?.startsWith(STRANGER) === true ? STRANGER : undefined;
    const hiddenIn = strangers ?? letter.share ?? context.setup.our;
    this.#listed.set(id, isHidden ? undefined : letter.share, bytes);
    this.#ofStrangers.set(id, isHidden ? undefined : strangers, bytes);
    this.#hidden.set(id, isHidden ? hiddenIn : undefined, bytes, context.plausibleTime(letter.sentAt));
  }

  /** A reply that the app has yet to see counts as listed, so that a burst is refused, and not evicted. */
  #isHidden(id: string, { by, mark, payload, isUnread, isShown }: LocalLetter): boolean {
    const { peers, setup, notices, outputs } = this.#context;
    if (isUnread === true || this.#outdated.has(id) || peers.isBlocked(by)) return true;
    if (isShown || outputs.has(payload)) return false;
    return !notices.has(id) || setup.ruleOf(mark) === undefined;
  }

  #usage(share: string, addedBytes: number): number {
    const bytes = this.#listed.totalOf(share) + addedBytes;
    if (!share.startsWith(STRANGER)) return bytes / MAX_LETTER_BYTES;
    return Math.max(bytes / MAX_STRANGER_BYTES, (this.#ofStrangers.total + addedBytes) / MAX_STRANGERS_BYTES);
  }
}
