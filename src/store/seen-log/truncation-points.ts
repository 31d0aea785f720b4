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
   * The candidate positions for truncating the seen-log, oldest first. A position is recorded only after a minimum
   * number of ids have been added since the previous one, so the size of the seen-set bounds the length of this list.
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
   * Notes a position, `end`, before which the seen-log can be deleted later, once all ids up to there have left the
   * seen-set. Does nothing if only a few ids were added since the previous such position, which keeps the list of
   * positions short.
   * @param added the total number of ids that have entered the seen-set so far. No id that enters it later may be
   *   stored in the seen-log before `end`
   */
  note(added: number, end: LogPosition): void {
    if (added - this.#last < this.#step) return;
    this.#last = added;
    this.#list.push({ added, end });
  }

  /**
   * Finds how much of the start of the seen-log can be deleted, because the seen-set has evicted all the ids in it. The
   * result is one of the positions that were recorded earlier as candidates for truncation. That candidate and all
   * older ones are then discarded.
   * @param dropped the total number of ids that the seen-set has evicted, oldest first
   * @returns the position before which the seen-log can be deleted, or `undefined` if no candidate is safe yet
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
