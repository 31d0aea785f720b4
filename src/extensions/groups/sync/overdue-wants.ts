/** Counts, by replica, the `want`s that have timed out at one neighbour, which may still answer each. Sans-I/O. */

interface Overdue {
  count: number;
  /** How many late copies of the last useful delta may come. A stall may follow each of them. */
  copies: number;
}

export class OverdueWants {
  readonly #byName = new Map<string, Overdue>();

  /** @param hasSkipped a delta without anything new has come since that `want` */
  timedOut(name: string, hasSkipped: boolean): void {
    const { count = 0, copies = 0 } = this.#byName.get(name) ?? {};
    // A skipped delta that cannot have been a copy was the answer, and the earlier `want`s were lost.
    if (hasSkipped && copies === 0) this.delete(name);
    else this.#byName.set(name, { count: count + 1, copies: hasSkipped ? copies - 1 : copies });
  }

  /** A useful delta has come. */
  progressed(name: string): void {
    const overdue = this.#byName.get(name);
    if (overdue !== undefined) overdue.copies = overdue.count;
  }

  /** Takes a delta for a late answer. @returns `false` if none is expected */
  take(name: string): boolean {
    const overdue = this.#byName.get(name);
    if (overdue === undefined || overdue.count === 0) return false;
    overdue.count -= 1;
    return true;
  }

  delete(name: string): void {
    this.#byName.delete(name);
  }
}
