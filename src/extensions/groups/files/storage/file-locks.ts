/**
 * One mutex for each file in a group's file storage. Operations such as adding a file, starting or completing its
 * download, and deleting it take several asynchronous steps, so two operations on the same file must not interleave.
 */
export class FileLocks {
  readonly #last = new Map<string, Promise<unknown>>();

  /** Runs the work after all earlier work on the same file has settled. */
  run<T>(file: string, work: () => Promise<T>): Promise<T> {
    const result = (this.#last.get(file) ?? Promise.resolve()).then(work);
    const release = (): void => void (this.#last.get(file) === over && this.#last.delete(file));
    const over = result.then(release, release);
    this.#last.set(file, over);
    return result;
  }

  /** Resolves once all work that is queued now has settled. */
  async settled(): Promise<void> {
    await Promise.all(this.#last.values());
  }
}
