/**
 * Gives each batch its place in the logs. All logs share one sequence.
 */
import { bucketOf } from '../database/key-layout.ts';
import type { LogPosition } from '../database/key-layout.ts';

export class Sequence {
  readonly #now: () => number;
  #next: LogPosition = { bucket: 0, sequence: 0 };

  /** @param now wall clock, ms since 1970 */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** The next batch goes here or later. */
  get next(): LogPosition {
    return this.#next;
  }

  /** The bucket of now. It never goes back, even if the clock does, because the logs are in the order of time. */
  bucket(): number {
    const bucket = bucketOf(this.#now());
    if (bucket > this.#next.bucket) this.#next = { bucket, sequence: this.#next.sequence };
    return this.#next.bucket;
  }

  /** A place for a batch. It is never used again, even if the batch cannot be written. */
  take(): LogPosition {
    const at: LogPosition = { bucket: this.bucket(), sequence: this.#next.sequence };
    this.advancePast(at);
    return at;
  }

  /** Places the next batch after `at`. */
  advancePast({ bucket, sequence }: LogPosition): void {
    this.#next = { bucket: Math.max(bucket, this.#next.bucket), sequence: Math.max(sequence + 1, this.#next.sequence) };
  }
}
