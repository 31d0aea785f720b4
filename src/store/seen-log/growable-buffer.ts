/** A growable byte buffer for id records, with spare space for a checksum. Sans-I/O. */
import { CHECKSUM_BYTES } from '../database/checksum.ts';

/** The buffer's initial capacity in bytes, which doubles as needed (our choice). A few dozen id records fit. */
const FIRST_BYTES = 2 * 1024;
/**
 * The largest backing array that is reused or preallocated (our choice). It holds a full batch of the seen-log,
 * 256 KiB, with half as much again to spare.
 */
const MAX_REUSED_BYTES: number = 384 * 1024;
const NONE = new Uint8Array(0);

export class GrowableBuffer {
  #bytes: Uint8Array = NONE;
  #length = 0;
  /**
   * The initial capacity of the next backing array, predicted from how many bytes the buffer held when it was last
   * emptied.
   */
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
   * Returns the appended bytes, followed by space for a checksum, and empties the buffer. If the backing array is at
   * least half full, the result is a view of it, which avoids copying megabytes. Otherwise the result is a copy: an
   * in-memory database would retain the whole array behind a view, 60 times the size of a batch with one id.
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
