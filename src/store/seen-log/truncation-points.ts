/**
 * Finds the prefix of the seen-log that can be deleted. The seen-log on disk is in commit order, and the seen-set in
 * RAM evicts in arrival order. A truncation point links the two: it pairs a count of ids with a position in the
 * seen-log, and once the seen-set has evicted that many ids, nothing before that position is needed.
 */
import type { LogPosition } from '../database/key-layout.ts';

interface TruncationPoint {
  readonly added: number;
  readonly end: LogPosition;
}

export class TruncationPoints {
  readonly #step: number;
  /**
   * The candidate positions for truncating the seen-log, oldest first. They are at least `#step` ids apart, which
   * bounds the list by the size of the seen-set.
   */
  readonly #list: TruncationPoint[] = [];
  #last = 0;

  /**
   * @param step the least number of ids between two of the positions at which the seen-log can be truncated. The
   *   seen-log may therefore be this many ids longer than necessary.
   */
  constructor(step: number) {
    this.#step = step;
  }

  /**
   * Notes a position, `end`, at which the seen-log can be truncated later. Does nothing if only a few ids were added
   * since the previous such position, which keeps the list of positions short.
   * @param added how many ids have entered the seen-set so far. The seen-log before `end` must hold only those ids
   */
  note(added: number, end: LogPosition): void {
    if (added - this.#last < this.#step) return;
    this.#last = added;
    this.#list.push({ added, end });
  }

  /**
   * Finds how far the seen-log can be truncated, and removes the truncation points up to there.
   * @param dropped how many ids have ever left the oldest end of the seen-set
   * @returns the position before which the seen-log can be deleted, or `undefined` if it has not advanced
   */
  takeReached(dropped: number): LogPosition | undefined {
    let end: LogPosition | undefined;
    for (let first = this.#list[0]; first !== undefined && first.added <= dropped; first = this.#list[0]) {
      end = first.end;
      this.#list.shift();
    }
    return end;
  }
}
