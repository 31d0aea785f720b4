/**
 * The readers of a log's addressed rumors: the user's, which this node sends only to some people. Such a rumor has no
 * reach in the table, so code that does not ask `PeerTable.reachFor` sends it to nobody. Sans-I/O.
 */
import { readersEntryBytes } from './journal-entries.ts';

/** The ids of people. Rumors with equal readers share one set. */
export type Readers = ReadonlySet<string>;

interface Audience {
  readonly key: string;
  readonly readers: Readers;
  /** The hops that the rumors have left towards those. */
  readonly reach: number;
  readonly numbers: Set<number>;
}

/** It has an entry for each addressed rumor in the table, and so no more than the table's capacity. */
export class RumorReaders {
  readonly #byNumber = new Map<number, Audience>();
  readonly #byKey = new Map<string, Audience>();

  /** The rumors of each set of readers. */
  get audiences(): readonly Pick<Audience, 'readers' | 'reach' | 'numbers'>[] {
    return [...this.#byKey.values()];
  }

  /** The size of the journal entries that name all of {@link audiences}. */
  get bytes(): number {
    return this.audiences.reduce((sum, { readers, numbers }) => sum + readersEntryBytes(readers.size, numbers.size), 0);
  }

  /** `undefined` for a broadcast. */
  of(number: number): Readers | undefined {
    return this.#byNumber.size === 0 ? undefined : this.#byNumber.get(number)?.readers;
  }

  reachOf(number: number): number | undefined {
    return this.#byNumber.size === 0 ? undefined : this.#byNumber.get(number)?.reach;
  }

  /** @param readers sorted, so that equal ones are shared */
  set(numbers: readonly number[], readers: readonly string[], reach: number): void {
    for (const number of numbers) this.delete(number);
    if (numbers.length === 0) return;
    const key = `${reach} ${readers.join()}`;
    const audience = this.#byKey.get(key) ?? { key, readers: new Set(readers), reach, numbers: new Set() };
    this.#byKey.set(key, audience);
    for (const number of numbers) {
      audience.numbers.add(number);
      this.#byNumber.set(number, audience);
    }
  }

  delete(number: number): void {
    const audience = this.#byNumber.size === 0 ? undefined : this.#byNumber.get(number);
    if (audience === undefined) return;
    this.#byNumber.delete(number);
    audience.numbers.delete(number);
    if (audience.numbers.size === 0) this.#byKey.delete(audience.key);
  }
}
