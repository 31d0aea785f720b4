/**
 * Holds the replies about an expired item, unlisted, and brings them back with its renewal. A device that was off
 * notices the expiry before it can read a renewal that was published in time. Sans-I/O.
 */
import { FINAL } from '../format/item-format.ts';
import type { ItemContext } from './item-context.ts';
import type { LocalLetter } from './records.ts';
import { RECORD_BYTES } from './reply-routes.ts';
import { Shares } from './shares.ts';

/** The app cannot see these replies, so they have a room of their own (our choice: about 10,000 short ones). */
export const MAX_EXPIRED_BYTES: number = 4 * 1_024 * 1_024;

export class ExpiredReplies {
  readonly #context: ItemContext;
  readonly #byItem = new Shares();
  readonly #shares = new Shares();

  constructor(context: ItemContext) {
    this.#context = context;
    context.expiredLetters.follow((id, letter) => {
      this.#byItem.set(id, letter?.item);
      const share = letter && (letter.share ?? context.setup.our);
      const bytes = RECORD_BYTES + (letter?.payload.length ?? 0);
      this.#shares.set(id, share, bytes, letter && context.plausibleTime(letter.sentAt));
    });
  }

  hold(id: string, letter: LocalLetter): void {
    if (this.#mayBeRenewed(letter)) this.#context.expiredLetters.set(id, withFinalState(letter));
  }

  makeRoom(): void {
    const evicted: string[] = [];
    for (let id = this.#surplus; id !== undefined; id = this.#surplus) {
      this.#context.expiredLetters.delete(id);
      evicted.push(id);
    }
    this.#context.reportEvicted(evicted, 'expired-replies');
  }

  get #surplus(): string | undefined {
    return this.#shares.total > MAX_EXPIRED_BYTES ? this.#shares.oldestOf(this.#shares.largest) : undefined;
  }

  restore(item: string, keptUntil: number): void {
    const { expiredLetters, letters, notices } = this.#context;
    for (const id of this.#byItem.keysOf(item)) {
      const letter = expiredLetters.get(id);
      expiredLetters.delete(id);
      if (letter === undefined || letters.has(id)) continue;
      letters.set(id, { ...letter, keptUntil });
      if (!letter.isShown && letter.isPoison !== true) notices.set(id, { type: 'reply' });
    }
  }

  /** A withdrawal is final, and an author's only device knows of every renewal. */
  #mayBeRenewed({ item }: LocalLetter): boolean {
    const { entries, secrets, peers, setup } = this.#context;
    if (entries.get(item)?.version === FINAL) return false;
    return !secrets.has(item) || peers.devicesOf(setup.our).length > 0;
  }
}

/** An own reply's pokes have expired with it, so it waits for nothing any more. */
function withFinalState(letter: LocalLetter): LocalLetter {
  if (letter.state !== 'waiting') return letter;
  return { ...letter, state: letter.isWithFriend === true ? 'left' : 'failed', reason: 'expired' };
}
