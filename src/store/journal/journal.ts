/**
 * The journal: one record for each batch of changes, in order. What is in it survives the process. The database gets
 * the same a little later (write-behind.ts), except for rumors, which stay here. Positions count bytes from the very
 * first record, and never go back.
 */
import type { JournalRecord, JournalVisitor } from './record.ts';

/** @param rumorsAt positions of the record's rumors, in their order; empty after an error */
export type Written = (error: Error | undefined, rumorsAt: readonly number[]) => void;

/** A record with other content and the same length. */
export interface Rewritten {
  readonly position: number;
  readonly record: Uint8Array;
}

export interface Journal {
  /**
   * Reads the records, oldest first, and cuts off a record that a crash left half written. Call it once, before
   * anything else.
   * @param end the next record goes here or later
   * @param reader is called for each record, with its position
   * @param needed where the first record begins that has to be read
   * @returns how many damaged bytes were skipped
   */
  open(end: number, reader: (position: number) => JournalVisitor, needed?: number): Promise<number>;
  /** Reads all records again. */
  scan(reader: (position: number) => JournalVisitor): Promise<void>;
  /** Where the next record begins. */
  readonly end: number;
  /** Appends a record. One at a time. `done` may be called before this returns. */
  write(record: JournalRecord, done: Written): void;
  /** Reads bytes of a record. `done` gets `undefined` if they were dropped. */
  read(position: number, length: number, done: (bytes: Uint8Array | undefined) => void): void;
  /** Replaces records, except those that were dropped. After a crash or a power cut, each is whole. One at a time. */
  rewrite(records: readonly Rewritten[]): Promise<void>;
  /** Set when the journal is too long. Everything before this position is too much, and can be dropped. */
  readonly excessEnd: number | undefined;
  /** Where the oldest part ends, if it is not the only one. */
  readonly oldestEnd: number | undefined;
  /** Drops all parts that end there or earlier. */
  dropBefore(position: number): void;
  close(): Promise<void>;
}

/** How a journal is cut into parts of equal size, of which the oldest is dropped as a whole. */
export interface SegmentPlan {
  readonly bytes: number;
  /** There are as many as a rule, and one more until nothing in the oldest is needed. */
  readonly usual: number;
}

/** Node reads a part at once, and at most 2 GiB. Our choice: much less, for the sake of RAM. */
const MAX_SEGMENT_BYTES: number = 256 * 1024 * 1024;

/** @param keptBytes how much of the latest records stays, at least */
export function segmentPlanOf(keptBytes: number): SegmentPlan {
  const bytes = Math.min(keptBytes / 2, MAX_SEGMENT_BYTES);
  return { bytes, usual: Math.ceil(keptBytes / bytes) + 1 };
}
