/**
 * Finds the part of the ids' log that can be deleted. The log is in the order of commits, the seen-set in the order of
 * arrival. A cut point ties them together: once the first `added` ids are forgotten, nothing before `end` is needed.
 */
import type { LogPosition } from '../database/key-layout.ts';

interface TruncationPoint {
  readonly added: number;
  readonly end: LogPosition;
}

export class TruncationPoints {
  readonly #step: number;
  /** Oldest first. At most one for each step of remembered ids, and one more. */
  readonly #list: TruncationPoint[] = [];
  #last = 0;

  /** @param step ids between two of them. The log may be this much longer than it needs to be. */
  constructor(step: number) {
    this.#step = step;
  }

  /** Notes that the log before `end` holds none but the first `added` ids. */
  note(added: number, end: LogPosition): void {
    if (added - this.#last < this.#step) return;
    this.#last = added;
    this.#list.push({ added, end });
  }

  /**
   * @returns up to where the log can be deleted once the first `dropped` ids are forgotten; `undefined` if no further
   *   than before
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
