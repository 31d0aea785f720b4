/** Runs the tasks of each key one after the other. The caller bounds their number. */
export class KeyedMutex {
  readonly #last = new Map<string, Promise<void>>();

  run<T>(key: string, task: () => Promise<T>): Promise<T> {
    const result = (this.#last.get(key) ?? Promise.resolve()).then(task);
    const release = (): void => {
      if (this.#last.get(key) === last) this.#last.delete(key);
    };
    const last = result.then(release, release);
    this.#last.set(key, last);
    return result;
  }
}
