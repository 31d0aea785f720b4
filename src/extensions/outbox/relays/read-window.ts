/**
 * Flow control for one kind of reads at one relay: pages of envelopes, or bundles and bodies. A request does not say
 * how large its answer will be, so each counts as the largest answer so far. As in TCP's slow start, the window begins
 * with few requests, and grows with the answers.
 */

/** The most that a reader holds of each kind, once it has seen how large the answers are (our choice). */
export const WINDOW_BYTES: number = 4 * 1024 * 1024;
/** So many pages of envelopes, or payloads of the default size, fill the window. */
export const FIRST_READS: number = WINDOW_BYTES / (64 * 1024);
/** Two full windows and a writer's questions about bodies fit the 1,000 subscriptions that a relay allows. */
export const MAX_READS = 240;
/** The further requests that each answer allows (our choice: one round trip opens the window). */
const GROWTH = 4;

export class ReadWindow {
  /** Each caller bounds its own requests. */
  readonly #waiting: (() => void)[] = [];
  #open = 0;
  #answers = 0;
  #answerBytes = 1;

  /** The most requests under way. */
  get width(): number {
    return Math.min(MAX_READS, FIRST_READS + GROWTH * this.#answers, Math.ceil(WINDOW_BYTES / this.#answerBytes));
  }

  /** Resolves once a request may begin, in the order of the calls. */
  enter(): Promise<void> {
    return new Promise((begin) => {
      this.#waiting.push(begin);
      this.#admit();
    });
  }

  leave(answerBytes: number): void {
    this.#open -= 1;
    if (answerBytes > 0) this.#answers += 1;
    this.#answerBytes = Math.max(this.#answerBytes, answerBytes);
    this.#admit();
  }

  #admit(): void {
    for (; this.#waiting.length > 0 && this.#open < this.width; this.#open += 1) this.#waiting.shift()?.();
  }
}
