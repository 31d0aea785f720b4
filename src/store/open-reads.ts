/** The reads that the database has not answered yet. A close fails them, since a database may never answer. */

export class OpenReads {
  readonly #open = new Set<(error: Error) => void>();
  #abandonedWith: Error | undefined;

  /**
   * @param fail is called instead of the answer if the read is abandoned
   * @returns the function to call at the answer. It says whether the answer is still awaited
   */
  begin(fail: (error: Error) => void): () => boolean {
    if (this.#abandonedWith === undefined) this.#open.add(fail);
    else fail(this.#abandonedWith);
    return () => this.#open.delete(fail);
  }

  track<T>(read: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => void read.then(resolve, reject).finally(this.begin(reject)));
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
