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
  /** The points, oldest first: at most one for every `step` ids in the seen-set, plus one. */
  readonly #list: TruncationPoint[] = [];
  #last = 0;

  /** @param step the least number of ids between two points. The log may be this much longer than necessary. */
  constructor(step: number) {
    this.#step = step;
  }

  /** Records that the log before `end` holds only ids among the first `added`. */
  note(added: number, end: LogPosition): void {
    if (added - this.#last < this.#step) return;
    this.#last = added;
    this.#list.push({ added, end });
  }

  /**
   * Removes the points that are reached once the first `dropped` ids are evicted.
   * @returns the position before which the log can be deleted, or `undefined` if no new point is reached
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
