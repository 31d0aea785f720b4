/**
 * The rumors that the app sends to one new subscriber alone, such as its current state. Each is first `waiting` for
 * room in the window, then offered until the Ack of that Offer, and then gone. `bytes` is the sum over the first two
 * states. A retracted answer keeps its place and its bytes, and is skipped. Sans-I/O.
 */
import { keyOf } from './rumor-frame-format.ts';

/** It need not be in the log. */
export interface FirstAnswer {
  /** The first half of its id. `key` is the same as text. */
  readonly id: Uint8Array;
  readonly key: string;
  /** The size of its Rumor record (rumor-frame-format.ts). */
  readonly size: number;
  /** Its part of {@link FirstAnswers.bytes}. */
  readonly bytes: number;
  /** Or `LAST_HOP`. */
  readonly hops: number;
  /** See reader-names.ts. */
  readonly names?: Uint8Array | undefined;
  /** Makes its Rumor record. */
  readonly record: () => Uint8Array | undefined;
  /** Called at the peer's Ack. */
  readonly arrived?: (() => void) | undefined;
}

/** Gives the body of a first answer when it is wanted; `undefined` if it is gone. */
export type LoadBody = () => Uint8Array | undefined;

export class FirstAnswers {
  readonly waiting: FirstAnswer[] = [];
  bytes = 0;
  /** The last of {@link waiting} with each key, unless it is retracted. */
  readonly #queued = new Map<string, FirstAnswer>();
  /** The offered ones that may still be requested, by key. `#offeredOrder` has them by sequence number. */
  readonly #offered = new Map<string, FirstAnswer>();
  readonly #offeredOrder: { readonly sequence: number; readonly key: string; readonly bytes: number }[] = [];

  /** The unacknowledged answers for whose Ack the app waits. */
  get awaited(): number {
    return [...this.#queued.values(), ...this.#offered.values()].filter(({ arrived }) => arrived !== undefined).length;
  }

  add(answer: FirstAnswer): void {
    this.bytes += answer.bytes;
    this.waiting.push(answer);
    this.#queued.set(answer.key, answer);
  }

  retract(id: Uint8Array): void {
    if (this.bytes === 0) return;
    this.#queued.delete(keyOf(id, 0));
    this.#offered.delete(keyOf(id, 0));
  }

  /**
   * Retains a waiting answer for the peer's Want.
   * @param sequence that of its Offer
   * @returns `false` if the answer is retracted, and must be skipped
   */
  offer(answer: FirstAnswer, sequence: number): boolean {
    const { key, bytes } = answer;
    if (!this.#queued.has(key)) {
      this.bytes -= bytes;
      return false;
    }
    if (this.#queued.get(key) === answer) this.#queued.delete(key);
    this.#offered.set(key, answer);
    this.#offeredOrder.push({ sequence, key, bytes });
    return true;
  }

  offered(id: Uint8Array): FirstAnswer | undefined {
    return this.#offered.get(keyOf(id, 0));
  }

  /** Frees the answers whose Offers are among the first `count` records, since no Want follows an Ack. */
  acknowledged(count: number): void {
    for (let oldest = this.#offeredOrder[0]; oldest && oldest.sequence < count; oldest = this.#offeredOrder[0]) {
      this.bytes -= oldest.bytes;
      this.#offered.get(oldest.key)?.arrived?.();
      this.#offered.delete(oldest.key);
      this.#offeredOrder.shift();
    }
  }
}
