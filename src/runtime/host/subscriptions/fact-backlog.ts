/**
 * Accounts for the facts that wait while a peer's link is full. All subscriptions of one peer share one byte budget.
 */
import type { OutgoingFact } from './outgoing-fact.ts';

/** The memory that a queued fact takes in addition to its payload: about 500 bytes (measured). */
const BYTES_EACH = 512;

export class FactBacklog {
  readonly #maxBytes: number;
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /**
   * Counts a fact against the limit on the bytes that may wait for one peer's full link.
   * @returns `false` if it does not fit
   */
  add(fact: OutgoingFact): boolean {
    const bytes = this.#bytes + sizeOf(fact);
    if (bytes > this.#maxBytes) return false;
    this.#bytes = bytes;
    return true;
  }

  remove(fact: OutgoingFact): void {
    this.#bytes -= sizeOf(fact);
  }
}

function sizeOf({ payload }: OutgoingFact): number {
  return BYTES_EACH + (payload?.length ?? 0);
}
