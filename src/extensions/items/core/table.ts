/** One kind of saved records, in RAM, with their changes since the last commit and their next deadline. Sans-I/O. */
import { forget, save, type Effect } from '../../../base/agent.ts';
import { ITEMS_PATH } from '../../../marks/reserved-paths.ts';
import { PriorityQueue } from './priority-queue.ts';

type Index<Record> = (key: string, record: Record | undefined) => void;

export class Table<Record> {
  /** Called ahead of each change, with the record so far. */
  beforeChange: Index<unknown> | undefined;
  /** Called with the deadline of each record that {@link due} yields. */
  beforeDue: ((dueMs: number) => void) | undefined;
  readonly #prefix: string;
  readonly #dueOf: ((record: Record) => number | undefined) | undefined;
  readonly #records = new Map<string, Record>();
  readonly #changed = new Set<string>();
  readonly #deadlines = new PriorityQueue<string>();
  readonly #indexes: Index<Record>[] = [];

  /** @param dueOf the time at which {@link due} yields a record */
  constructor(name: string, saved: ReadonlyMap<string, unknown>, dueOf?: (record: Record) => number | undefined) {
    this.#prefix = `${ITEMS_PATH}/${name}/`;
    this.#dueOf = dueOf;
    for (const key of saved.keys())
      if (key.startsWith(this.#prefix)) this.#put(key.slice(this.#prefix.length), saved.get(key) as Record);
  }

  get size(): number {
    return this.#records.size;
  }

  get nextDueMs(): number {
    return this.#deadlines.first?.priority ?? Infinity;
  }

  get(key: string): Record | undefined {
    return this.#records.get(key);
  }

  has(key: string): boolean {
    return this.#records.has(key);
  }

  keys(): Iterable<string> {
    return this.#records.keys();
  }

  all(): Iterable<readonly [string, Record]> {
    return this.#records;
  }

  set(key: string, record: Record): void {
    this.beforeChange?.(key, this.get(key));
    this.#changed.add(key);
    this.#put(key, record);
  }

  /** Does nothing for a missing record. */
  patch(key: string, change: Partial<Record>): void {
    const record = this.#records.get(key);
    if (record !== undefined) this.set(key, { ...record, ...change });
  }

  delete(key: string): void {
    if (!this.has(key)) return;
    this.beforeChange?.(key, this.get(key));
    this.#records.delete(key);
    this.#changed.add(key);
    this.#deadlines.delete(key);
    for (const index of this.#indexes) index(key, undefined);
  }

  /** Calls `index` with each record now, and with each change. */
  follow(index: Index<Record>): void {
    this.#indexes.push(index);
    for (const [key, record] of this.#records) index(key, record);
  }

  /** Yields the keys of the records that are due. The caller must delete or postpone each. */
  *due(nowMs: number): Iterable<string> {
    for (let next = this.#deadlines.first; next !== undefined && next.priority <= nowMs; next = this.#deadlines.first) {
      this.beforeDue?.(next.priority);
      yield next.key;
    }
  }

  deleteDue(nowMs: number): void {
    for (const key of this.due(nowMs)) this.delete(key);
  }

  /** The effects that save the changes since the last call. */
  takeChanges(): readonly Effect[] {
    const keys = [...this.#changed];
    this.#changed.clear();
    return keys.map((key) => (this.has(key) ? save(this.#prefix + key, this.get(key)) : forget(this.#prefix + key)));
  }

  #put(key: string, record: Record): void {
    this.#records.set(key, record);
    const dueMs = this.#dueOf?.(record);
    if (dueMs === undefined) this.#deadlines.delete(key);
    else this.#deadlines.set(key, dueMs);
    for (const index of this.#indexes) index(key, record);
  }
}
