/** Hides authors under proxy passing, by erasing from RAM which peers sent each rumor. Sans-I/O. */
import type { RumorTable } from './rumor-table.ts';
import type { PeerTable } from './peer-table.ts';

/** A rumor's senders are erased after one to two times this interval. */
const INTERVAL_MS = 120_000;

export class SenderEraser {
  readonly #rumors: RumorTable<unknown>;
  readonly #peers: PeerTable;
  /** The rumors up to this number have no senders. The next pass goes on to `#nextTo`. */
  #erasedTo = 0;
  #nextTo = 0;
  #nextAtMs = 0;

  constructor(rumors: RumorTable<unknown>, peers: PeerTable) {
    this.#rumors = rumors;
    this.#peers = peers;
  }

  /** A duplicate has given a rumor a sender again. */
  noteCopy(slot: number): void {
    this.#erasedTo = Math.min(this.#erasedTo, this.#rumors.numbers[slot]! - 1);
  }

  /** Makes a pass if one is due. @returns the time of the next, or `Infinity` if nothing is left to erase */
  advance(nowMs: number): number {
    if (nowMs >= this.#nextAtMs) this.#erase(nowMs);
    return this.#erasedTo < this.#rumors.last ? this.#nextAtMs : Infinity;
  }

  #erase(nowMs: number): void {
    const rumors = this.#rumors;
    for (let number = rumors.from(this.#erasedTo + 1); number <= this.#nextTo; number = rumors.from(number + 1)) {
      const slot = rumors.slotOf(number);
      rumors.source[slot] = this.#peers.kindOf(rumors.source[slot]!);
      rumors.forgetSenders(slot);
    }
    this.#erasedTo = this.#nextTo;
    this.#nextTo = rumors.last;
    this.#nextAtMs = nowMs + INTERVAL_MS;
  }
}
