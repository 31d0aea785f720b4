/**
 * Finds the prefix of the seen-log that can be deleted. The seen-log is in commit order, and the seen-set in arrival
 * order. A truncation point links the two: once the first `added` ids are evicted, nothing before `end` is needed.
 */
import type { LogPosition } from '../database/key-layout.ts';

interface TruncationPoint {
  readonly added: number;
  readonly end: LogPosition;
}

export class TruncationPoints {
  readonly #step: number;
  /**
   * The candidate positions for truncating the seen-log, oldest first: at most one for every `step` ids in the
   * seen-set, plus one.
   */
  readonly #list: TruncationPoint[] = [];
  #last = 0;

  /**
   * @param step the least number of ids between two truncation points. The seen-log may be this many ids longer than
   *   necessary.
   */
  constructor(step: number) {
    this.#step = step;
  }

  /**
   * Notes a truncation point: before `end`, the seen-log holds only the first `added` ids that entered the seen-set.
   * Does nothing if the previous point is fewer than `step` ids back.
   */
  note(added: number, end: LogPosition): void {
    if (added - this.#last < this.#step) return;
    this.#last = added;
    this.#list.push({ added, end });
  }

  /**
   * Removes the truncation points whose ids have all left the seen-set, given that its first `dropped` ids have.
   * @returns the position before which the seen-log can be deleted, or `undefined` if no new point is reached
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
