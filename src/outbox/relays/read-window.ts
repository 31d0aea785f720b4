/**
 * Flow control for all reads at one relay: pages of envelopes, bundles and bodies. A request does not say how large its
 * answer will be, so each counts as the largest answer so far.
 */

/** A quarter of what a relay queues for a slow reader. */
export const WINDOW_BYTES: number = 4 * 1024 * 1024;
/** A page of envelopes, and the default size of a payload. */
const LEAST_ANSWER_BYTES: number = 64 * 1024;
export const MAX_READS: number = WINDOW_BYTES / LEAST_ANSWER_BYTES;

export class ReadWindow {
  /** Each caller bounds its own requests. */
  readonly #waiting: (() => void)[] = [];
  #open = 0;
  #answerBytes = LEAST_ANSWER_BYTES;

  /** Resolves once a request may begin, in the order of the calls. */
  enter(): Promise<void> {
    return new Promise((begin) => {
      this.#waiting.push(begin);
      this.#admit();
    });
  }

  leave(answerBytes: number): void {
    this.#open -= 1;
    this.#answerBytes = Math.max(this.#answerBytes, answerBytes);
    this.#admit();
  }

  #admit(): void {
    for (; this.#waiting.length > 0 && this.#open * this.#answerBytes < WINDOW_BYTES; this.#open += 1)
      this.#waiting.shift()?.();
  }
}
