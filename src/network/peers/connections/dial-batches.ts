/**
 * Gives redials a common time where their jitter allows it. A batch costs one timer, one scan of all peers, and one
 * presence query at their relay. Sans-I/O.
 */

/** Fewer absent pals cost too little to give up their own jitter (our choice). */
export const MIN_BATCHED = 8;
/** An eighth of the default `maxLinks`, which bounds pending dials (our choice). */
export const MAX_BATCH = 32;

export class DialBatches {
  /** The sizes of the batches that have room, by their times. */
  readonly #sizes = new Map<number, number>();

  /** @returns the time of a batch within the window, or else `drawnMs`, at which a new one begins */
  join(drawnMs: number, [fromMs, toMs]: readonly [number, number], nowMs: number): number {
    let atMs = drawnMs;
    for (const batchMs of this.#sizes.keys()) {
      if (batchMs <= nowMs) this.#sizes.delete(batchMs);
      else if (batchMs >= fromMs && batchMs <= toMs) atMs = batchMs;
    }
    const size = (this.#sizes.get(atMs) ?? 0) + 1;
    if (size < MAX_BATCH) this.#sizes.set(atMs, size);
    else this.#sizes.delete(atMs);
    return atMs;
  }
}
