/** Allocates monotonically increasing positions for the batches of the seen-log. */
import { bucketOf, type LogPosition } from '../database/key-layout.ts';

export class BatchSequenceNumberAllocator {
  readonly #now: () => number;
  #next: LogPosition = { bucket: 0, sequence: 0 };

  /** @param now wall clock, ms since 1970 */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** A lower bound for the seen-log position of the next batch of ids. */
  get next(): LogPosition {
    return this.#next;
  }

  /** The current time bucket. It never goes back, even if the clock does, because the log is in chronological order. */
  bucket(): number {
    const bucket = bucketOf(this.#now());
    if (bucket > this.#next.bucket) this.#next = { bucket, sequence: this.#next.sequence };
    return this.#next.bucket;
  }

  /** Allocates a position. It is never reused, even if the batch cannot be written. */
  take(): LogPosition {
    const at: LogPosition = { bucket: this.bucket(), sequence: this.#next.sequence };
    this.advancePast(at);
    return at;
  }

  /** Ensures that the next batch of ids in the seen-log follows the given position. */
  advancePast({ bucket, sequence }: LogPosition): void {
    this.#next = { bucket: Math.max(bucket, this.#next.bucket), sequence: Math.max(sequence + 1, this.#next.sequence) };
  }
}
