/** The reads that the database has not answered yet. A close fails them if they hang. */

/** A shorter silence may be a busy disk, and giving up would cut a purge short (our choice: the default of a close). */
const MIN_PATIENCE_MS = 3_000;

export class OpenReads {
  readonly #open = new Set<(error: Error) => void>();
  #abandonedWith: Error | undefined;
  /** Whether a read has begun, advanced or ended since the last look of {@link watch}. */
  #hasMoved = false;
  #hangs = false;

  /**
   * @param fail is called instead of the answer if the read is abandoned
   * @returns the function to call at the answer. It says whether the answer is still awaited
   */
  begin(fail: (error: Error) => void): () => boolean {
    this.#hasMoved = true;
    if (this.#abandonedWith === undefined) this.#open.add(fail);
    else fail(this.#abandonedWith);
    return () => this.proceeds() && this.#open.delete(fail);
  }

  track<T>(read: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => void read.then(resolve, reject).finally(this.begin(reject)));
  }

  /** A long read calls this at each step. @returns false once the reads are abandoned, and it must write nothing */
  proceeds(): boolean {
    this.#hasMoved = true;
    return this.#abandonedWith === undefined;
  }

  /** Waits for work that waits for the reads, unless {@link watch} has given them up. */
  async unlessHanging(work: Promise<void>): Promise<void> {
    if (this.#hangs) work.catch(() => undefined);
    else await work;
  }

  /** Abandons the reads once none of them has moved for `patienceMs`. @returns a function that ends the watch */
  watch(patienceMs: number, error: () => Error): () => void {
    this.#hasMoved = false;
    const timer = setInterval(
      () => {
        this.#hangs ||= this.#open.size > 0 && !this.#hasMoved;
        if (this.#hangs) this.abandon(error());
        this.#hasMoved = false;
      },
      Math.max(patienceMs, MIN_PATIENCE_MS),
    );
    return () => clearInterval(timer);
  }

  /** Fails the open reads, and all later ones. */
  abandon(error: Error): void {
    this.#abandonedWith = error;
    this.fail(error);
  }

  fail(error: Error): void {
    for (const fail of this.#open) if (this.#open.delete(fail)) fail(error);
  }
}
