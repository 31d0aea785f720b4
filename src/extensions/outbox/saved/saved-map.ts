/** A map with one saved record for each entry. I/O adapter. */
import type { SavedRecords } from '../../../runtime/host/state/saved-records.ts';

export class SavedMap<Value> {
  readonly #saved: SavedRecords;
  readonly #kind: string;
  readonly #values: Map<string, Value>;

  constructor(saved: SavedRecords, kind: string, entries: Iterable<readonly [string, Value]>) {
    this.#saved = saved;
    this.#kind = kind;
    this.#values = new Map(entries);
  }

  get all(): ReadonlyMap<string, Value> {
    return this.#values;
  }

  set(key: string, value: Value): void {
    this.#values.set(key, value);
    this.#changed(key);
  }

  /** @returns whether there was such an entry */
  delete(key: string): boolean {
    if (this.#values.has(key)) this.#changed(key);
    return this.#values.delete(key);
  }

  saveAll(): void {
    for (const key of this.#values.keys()) this.#changed(key);
  }

  #changed(key: string): void {
    this.#saved.change(`${this.#kind}/${key}`, () => this.#values.get(key));
  }
}
