/** A growable byte buffer for id records, with spare space for a checksum. Sans-I/O. */
import { CHECKSUM_BYTES } from '../database/checksum.ts';

/** The buffer's initial capacity in bytes, which doubles as needed (our choice). A few dozen id records fit. */
const FIRST_BYTES = 2 * 1024;
/** Larger arrays are neither reused nor preallocated. Our choice: one and a half full batches. */
const MAX_REUSED_BYTES: number = 384 * 1024;
const NONE = new Uint8Array(0);

export class GrowableBuffer {
  #bytes: Uint8Array = NONE;
  #length = 0;
  /** The capacity of the next array, based on the size of the last `take`. */
  #first = FIRST_BYTES;

  /** How many bytes were appended. */
  get length(): number {
    return this.#length;
  }

  /** The backing array, which is longer than `length`. `extend` and `take` may replace it. */
  get bytes(): Uint8Array {
    return this.#bytes;
  }

  /** Appends `count` uninitialised bytes. @returns their offset */
  extend(count: number): number {
    const at = this.#length;
    this.#length += count;
    if (this.#length + CHECKSUM_BYTES > this.#bytes.length) this.#grow(this.#length + CHECKSUM_BYTES);
    return at;
  }

  /**
   * Returns the bytes with space for a checksum, and empties the buffer. They are a view if the array is at least half
   * full, and otherwise a copy: an in-memory database would retain the whole array, up to 60 times the size.
   */
  take(): Uint8Array {
    const length = this.#length + CHECKSUM_BYTES;
    const isFilled = 2 * length >= this.#bytes.length;
    const taken = isFilled ? this.#bytes.subarray(0, length) : this.#bytes.slice(0, length);
    if (isFilled || this.#bytes.length > MAX_REUSED_BYTES) this.#bytes = NONE;
    this.#first = Math.max(FIRST_BYTES, Math.min(length, MAX_REUSED_BYTES));
    this.#length = 0;
    return taken;
  }

  #grow(needed: number): void {
    const bytes = new Uint8Array(Math.max(2 * this.#bytes.length, needed, this.#first));
    bytes.set(this.#bytes);
    this.#bytes = bytes;
  }
}
