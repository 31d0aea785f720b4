/**
 * Facts that wait until a peer has read what we sent before. All subscriptions of one peer share the bound.
 */
import type { OutgoingFact } from './outgoing-fact.ts';

/** RAM for a waiting fact beside its payload: about 500 bytes (measured). */
const BYTES_EACH = 512;

export class FactBacklog {
  readonly #maxBytes: number;
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** @returns `false` when there is no room for it */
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
