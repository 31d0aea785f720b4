/**
 * An LRU cache of verified address records. Members of a topic send each other's records all the time, and checking a
 * signature costs more than all other work on a message.
 */
import { Buffer } from '#platform';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import {
  MAX_RECORD_BYTES,
  readAddressRecord,
  untimelyReason,
  type AddressRecord,
  type ReadRecord,
} from './address-record.ts';

/** The most records in the cache (our choice: twice `limits.maxAddressRecords`, 1 MiB at most). */
export const MAX_KNOWN_RECORDS = 1_000;

export class AddressRecordCache {
  /** Verified records by their bytes, least recently read first. */
  readonly #known = new Map<string, AddressRecord>();

  /** A cached {@link readAddressRecord}. Reading a valid record again gives the same object. */
  read(bytes: Uint8Array, nowMs: number): ReadRecord {
    if (bytes.length > MAX_RECORD_BYTES) return { ok: false, reason: 'too-large' };
    const key = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
    const known = this.#known.get(key);
    const untimely = known && untimelyReason(known, nowMs);
    if (untimely !== undefined) return { ok: false, reason: untimely };
    const read: ReadRecord = known === undefined ? readAddressRecord(bytes, nowMs) : { ok: true, record: known };
    if (read.ok) this.#keep(key, read.record);
    return read;
  }

  #keep(key: string, record: AddressRecord): void {
    this.#known.delete(key);
    this.#known.set(key, record);
    keepNewest(this.#known, MAX_KNOWN_RECORDS);
  }
}
