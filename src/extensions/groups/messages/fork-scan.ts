/**
 * The cursor of one repair of a fork. It pages back through this device's log to the fork point, and then forward to
 * the mismatch. So copies keep their order, and the mismatch stays detectable until the repair is complete. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { MessageLog } from './message-log.ts';

/** The sequence numbers that one request compares (our choice: their hashes fit one message). */
export const PAGE_SIZE = 512;

export class ForkScan {
  from = 0;
  to = 0;
  /** True while the fork point is known to lie before the page. */
  isSeeking = false;
  /** True once the search has passed the log's start: nobody has the fork point, so any difference is copied. */
  isFromStart = false;
  readonly #our: PeerId;
  readonly #log: MessageLog;
  readonly #mismatch: number;

  constructor(our: PeerId, log: MessageLog, mismatch: number) {
    [this.#our, this.#log, this.#mismatch] = [our, log, mismatch];
    this.#endAt(mismatch);
  }

  /** Turns the page, and skips numbers without a message. @returns false once the repair is complete */
  turn(): boolean {
    if (this.isSeeking) {
      const before = this.#log.previous(this.#our, this.from);
      if (before === undefined) [this.isSeeking, this.isFromStart] = [false, true];
      else this.#endAt(before.number);
      return true;
    }
    this.from = this.#log.next(this.#our, this.to)?.number ?? Infinity;
    this.to = Math.min(this.from + PAGE_SIZE - 1, this.#mismatch);
    return this.from <= this.to;
  }

  #endAt(number: number): void {
    [this.from, this.to] = [Math.max(1, number - PAGE_SIZE + 1), number];
  }
}
