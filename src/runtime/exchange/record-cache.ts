/**
 * The encoded rumors (records) of one log that are in RAM: the newest, up to `maxBytes`, and a few that were read back
 * from the journal. It fills `RumorTable.records`. A record is a view of a pooled buffer, which the cache gives back.
 * Sans-I/O.
 */
import { assert } from '../../base/errors.ts';
import { giveBack } from '../../base/util/buffer-pool.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import type { RumorTable } from './rumor-table.ts';

export interface RecordSource {
  /** Reads a record from the journal, and passes it to {@link RecordCache.loaded}, at once or later. */
  load(number: number, position: number, bytes: number): void;
}

/** The most rumors that stay cached after a read from the journal, since several peers may ask for the same rumor. */
const MAX_LOADED = 16;

export class RecordCache {
  readonly #rumors: RumorTable<unknown>;
  readonly #maxBytes: number;
  readonly #source: RecordSource;
  /** {@link trim} has passed the rumors before this number. */
  #oldest = 1;
  /** The total size of `RumorTable.records`. */
  #bytes = 0;
  /** The rumors that {@link trim} must skip: their copies wait for the disk, and have no position there yet. */
  readonly #copied = new Set<number>();
  /** Records loaded from the journal, by rumor number. `undefined` while loading, and empty if the record is gone. */
  readonly #loaded = new Map<number, Uint8Array | undefined>();

  constructor(rumors: RumorTable<unknown>, maxBytes: number, source: RecordSource) {
    this.#rumors = rumors;
    this.#maxBytes = maxBytes;
    this.#source = source;
  }

  /** Recovery leaves all records in the journal. */
  restored(): void {
    this.#oldest = this.#rumors.last + 1;
  }

  /** Keeps a record that waits for the disk. */
  put(slot: number, record: Uint8Array<ArrayBuffer>): void {
    const { records, numbers } = this.#rumors;
    const before = records[slot];
    if (before === undefined) this.#bytes += record.length;
    else {
      giveBack(before.buffer);
      this.#copied.add(numbers[slot]!);
    }
    records[slot] = record;
  }

  /** The record is on disk. An old rumor's copy leaves RAM now, since {@link trim} does not come back to it. */
  wrote(slot: number): void {
    const number = this.#rumors.numbers[slot]!;
    this.#copied.delete(number);
    if (number < this.#oldest) this.free(slot);
  }

  /** @returns a rumor's record; `undefined` while it is being read from the journal, `null` if it is gone */
  read(slot: number): Uint8Array | null | undefined {
    const { records, numbers, positions, sizes } = this.#rumors;
    const number = numbers[slot]!;
    if (records[slot] !== undefined) return records[slot];
    if (!this.#loaded.has(number)) {
      this.#loaded.set(number, undefined);
      this.#source.load(number, positions[slot]!, sizes[slot]!);
    }
    const record = this.#loaded.get(number);
    return record?.length === 0 ? null : record;
  }

  /** @param record `undefined` if the journal no longer has it */
  loaded(number: number, record: Uint8Array | undefined): void {
    this.#loaded.delete(number);
    this.#loaded.set(number, record ?? new Uint8Array(0));
    keepNewest(this.#loaded, MAX_LOADED);
  }

  /** Evicts a rumor's record, and its parsed form. */
  free(slot: number): void {
    const { records, numbers, sizes } = this.#rumors;
    const record = records[slot];
    if (record === undefined) return;
    giveBack(record.buffer);
    records[slot] = undefined;
    this.#copied.delete(numbers[slot]!);
    this.#rumors.takeParsed(slot);
    this.#bytes -= sizes[slot]!;
  }

  /** Evicts the oldest records until the cache fits `maxBytes`. Those that wait for the disk stay. */
  trim(written: number): void {
    while (this.#bytes > this.#maxBytes && this.#oldest <= written) {
      const slot = this.#rumors.slotOf(this.#oldest);
      if (slot >= 0 && !this.#copied.has(this.#oldest)) this.free(slot);
      this.#oldest += 1;
    }
    assert(this.#bytes >= 0, 'the bytes of a rumor are freed once');
  }
}
