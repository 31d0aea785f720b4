/**
 * The rumors that the log has evicted after the app got them, and before their delivery was on disk. Neither the log
 * nor the seen-set has them meanwhile. The app's bound on unwritten events bounds them. Sans-I/O.
 */
import { HALF_ID_BYTES, readHex } from '../../base/ids.ts';

export interface Delivery {
  readonly number: number;
  readonly reach: number;
  /** Whether the app has been told that it may miss the rumor. */
  readonly isCounted: boolean;
}

export class EvictedDeliveries {
  /** The app's cursor on disk; `Infinity` if it has none. */
  savedTo: number = Infinity;
  readonly #byId = new Map<string, Delivery>();

  add(id: Uint8Array, delivery: Delivery): void {
    this.#byId.set(readHex(id, 0, HALF_ID_BYTES), delivery);
  }

  has(bytes: Uint8Array, idAt: number): boolean {
    return this.#byId.size > 0 && this.#byId.has(readHex(bytes, idAt, HALF_ID_BYTES));
  }

  get(id: Uint8Array): Delivery | undefined {
    return this.#byId.size > 0 ? this.#byId.get(readHex(id, 0, HALF_ID_BYTES)) : undefined;
  }

  /** The app's cursor is on disk, and so the seen-set has the rumors up to it. */
  saved(cursor: number): void {
    this.savedTo = cursor;
    for (const [id, { number }] of this.#byId) if (number <= cursor) this.#byId.delete(id);
  }

  /**
   * The deliveries after this cursor are undone, and the log cannot repeat them.
   * @returns how many of them the app has yet to be told of
   */
  undoAfter(cursor: number): number {
    const undone = [...this.#byId].filter(([, { number }]) => number > cursor);
    for (const [id] of undone) this.#byId.delete(id);
    return undone.filter(([, { isCounted }]) => !isCounted).length;
  }
}
