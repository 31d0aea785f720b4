/**
 * An array of bytes that grows as records are appended. Pure.
 */
import { CHECKSUM_BYTES } from '../database/checksum.ts';

/** The array doubles when it is full. Our choice: room for a few dozen ids. */
const FIRST_BYTES = 2 * 1024;
/** Larger arrays are not reused, nor allocated in advance. Our choice: one and a half full batches. */
const MAX_REUSED_BYTES: number = 384 * 1024;
const NONE = new Uint8Array(0);

export class GrowableBuffer {
  #bytes: Uint8Array = NONE;
  #length = 0;
  /** Size of the next array: that of the bytes taken last. */
  #first = FIRST_BYTES;

  /** How many bytes were appended. */
  get length(): number {
    return this.#length;
  }

  /** The array itself, longer than what was appended. `extend` and `take` may replace it. */
  get bytes(): Uint8Array {
    return this.#bytes;
  }

  /** Makes room for `count` more bytes, of undefined value. @returns where they begin */
  extend(count: number): number {
    const at = this.#length;
    this.#length += count;
    if (this.#length + CHECKSUM_BYTES > this.#bytes.length) this.#grow(this.#length + CHECKSUM_BYTES);
    return at;
  }

  /**
   * Hands over the appended bytes, with room for a checksum behind them, and starts empty. An array that is at least
   * half full is not copied, since batches may have megabytes. Others are: a database in memory keeps the whole array,
   * 60 times as large as a batch of one id.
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
