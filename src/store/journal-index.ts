/** The saved index of the rumors in a database's journal, which spares a start the reading of old records. */
import type { HearsayError } from '../base/errors.ts';
import { damage } from './database/abstract-level-operations.ts';
import type { Journal } from './journal/journal-interface.ts';
import type { PartIndex, RumorParts } from './journal/rumor-parts.ts';
import type { Store } from './store.ts';

/** Key of the {@link PartIndex}. */
const PARTS = '~parts';
/** A new index must spare later starts this many bytes, beyond its own cost (our choice: a few ms of reading). */
const INDEX_GAIN_BYTES: number = 1024 * 1024;

type Values = Pick<Store, 'readMeta' | 'writeMeta'>;

export class JournalIndex {
  readonly #values: Values;
  readonly #journal: Journal;
  readonly #parts: RumorParts;
  readonly #suspectKey: string;

  /** @param suspectKey that of the value which is set while a start has to verify every record */
  constructor(values: Values, journal: Journal, parts: RumorParts, suspectKey: string) {
    this.#values = values;
    this.#journal = journal;
    this.#parts = parts;
    this.#suspectKey = suspectKey;
  }

  /** Takes the parts of old records from the index. @returns the position from which the journal is still to be read */
  async skip(needed: number, appliedTo: number, unreadable: (error: HearsayError) => void): Promise<number> {
    if (this.#journal.skip === undefined) return needed;
    const saved = await this.#values.readMeta(PARTS);
    if (saved === undefined || (await this.#values.readMeta(this.#suspectKey)) !== undefined) return needed;
    const index = JSON.parse(new TextDecoder().decode(saved)) as PartIndex;
    // After a repair, the database needs the changes in the old records again.
    if (index.end > appliedTo) return needed;
    const damaged = (): void => unreadable(damage('a record of the journal has a wrong checksum'));
    const records = await this.#journal.skip(needed, index.end, damaged);
    this.#parts.adopt(index, records);
    return records.size > 0 ? index.end : needed;
  }

  /** The index's own record begins at its `end`, by which a later start knows that it has the same journal. */
  save(readBytes: number): void {
    if (this.#journal.skip === undefined || readBytes < INDEX_GAIN_BYTES) return;
    const index = new TextEncoder().encode(JSON.stringify(this.#parts.indexUpTo(this.#journal.end)));
    if (readBytes >= INDEX_GAIN_BYTES + 2 * index.length) this.#values.writeMeta(PARTS, index);
  }
}
