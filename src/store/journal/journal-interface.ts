/**
 * The interface of the journal, the store's write-ahead log: one record for each group commit, in order. A written
 * record survives a crash of the process. The database receives the same changes a little later (write-behind.ts),
 * except for rumors, which stay in the journal. Positions are byte offsets from the very first record, and only rise.
 */
import type { JournalRecord, JournalVisitor } from './record-format.ts';

/**
 * Called when a record has been written to the journal, or the write has failed.
 * @param rumorsAt a record can append rumors to the logs of several agents (`JournalRecord.rumors`). For each such
 *   addition, in order, this is the journal position at which its bytes begin. Empty after an error
 */
export type Written = (error: Error | undefined, rumorsAt: readonly number[]) => void;

/** A replacement for the record at `position`, of the same length. */
export interface Rewritten {
  readonly position: number;
  readonly record: Uint8Array;
}

export interface Journal {
  /**
   * Replays the records, oldest first, and truncates a torn record at the end. Call it once, before any other method.
   * @param end a lower bound for the position of the next record
   * @param reader is called for each record, with its position
   * @param needed the position of the first record that must be read
   * @returns the number of corrupt bytes that were skipped
   */
  open(end: number, reader: (position: number) => JournalVisitor, needed?: number): Promise<number>;
  /** Reads all records of the open journal, oldest first, without changing anything. */
  scan(reader: (position: number) => JournalVisitor): Promise<void>;
  /** The position of the next record. */
  readonly end: number;
  /** Appends a record. Only one write may be in progress. `done` may be called before this returns. */
  write(record: JournalRecord, done: Written): void;
  /** Reads bytes of a record. `done` gets `undefined` if their segment was dropped. */
  read(position: number, length: number, done: (bytes: Uint8Array | undefined) => void): void;
  /**
   * Overwrites records in place, to erase deleted values, and skips those whose segment was dropped. Each replacement
   * is atomic, even on a power cut. Calls must not overlap.
   */
  rewrite(records: readonly Rewritten[]): Promise<void>;
  /**
   * While the journal has more segments than its size limit allows for, the oldest ones are surplus, and this is the
   * position at which they end. `undefined` if there is no surplus.
   */
  readonly excessEnd: number | undefined;
  /**
   * The journal position at which the oldest segment ends. `undefined` unless the journal has more than one segment.
   */
  readonly oldestEnd: number | undefined;
  /** Drops all segments that end at or before `position`. */
  dropBefore(position: number): void;
  close(): Promise<void>;
}

/** The division of a journal into segments of equal size. The oldest segment is dropped as a whole. */
export interface SegmentPlan {
  readonly bytes: number;
  /**
   * The number of segments that the journal normally retains. Older segments beyond this number are dropped, but only
   * once nothing in them is needed.
   */
  readonly usual: number;
}

/**
 * The upper bound on a journal segment's target size (our choice). A segment is read into RAM whole, so the bound is
 * far below the 2 GiB that Node's `readFile` allows.
 */
const MAX_SEGMENT_BYTES: number = 256 * 1024 * 1024;

/**
 * Chooses the size of the journal's segments, and how many of them it normally retains.
 * @param keptBytes how many bytes of its most recent records the journal must still hold after it has dropped its
 *   oldest segment
 */
export function segmentPlanOf(keptBytes: number): SegmentPlan {
  const bytes = Math.min(keptBytes / 2, MAX_SEGMENT_BYTES);
  return { bytes, usual: Math.ceil(keptBytes / bytes) + 1 };
}
