/** A fact on its way to any number of subscribers. It is encoded once. */
import type { Mark, MarkedData } from '../../../base/agent.ts';
import type { NodeLimits } from '../../../base/limits.ts';
import { encodeToSend } from '../../../marks/payload-cbor-codec.ts';

/** The bytes allowed above `limits.maxPayloadBytes`, so that the largest rumor fits in a poke (our choice). */
const HEADER_BYTES = 128;

/** The largest payload that crosses a link, in bytes. */
export function maxWireBytes({ maxPayloadBytes }: NodeLimits): number {
  return maxPayloadBytes + HEADER_BYTES;
}

/** Encodes its data lazily, because subscribers within this process need no bytes. */
export class OutgoingFact {
  readonly mark: Mark;
  readonly data: unknown;
  readonly #maxBytes: number;
  #payload: Uint8Array | undefined;
  #fault: Error | undefined;

  /** @param maxBytes the size limit of the fact's data when they are encoded for a link */
  constructor({ mark, data }: MarkedData, maxBytes: number) {
    this.mark = mark;
    this.data = data;
    this.#maxBytes = maxBytes;
  }

  /** The data as CBOR; `undefined` if they cannot be encoded or are too large. Then {@link fault} has the error. */
  get payload(): Uint8Array | undefined {
    if (this.#payload !== undefined || this.#fault !== undefined) return this.#payload;
    try {
      this.#payload = encodeToSend(this.data, this.#maxBytes);
    } catch (error) {
      this.#fault = error as Error;
    }
    return this.#payload;
  }

  /** Fixes the bytes now. */
  encoded(): this {
    void this.payload;
    return this;
  }

  /** The error from encoding {@link payload}, if any: `HEARSAY_BAD_DATA` or `HEARSAY_TOO_LARGE`. */
  get fault(): Error | undefined {
    return this.#fault;
  }
}
