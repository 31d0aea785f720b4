/** Reads a file of the journal at a start. It cuts off a torn end, and moves corrupt bytes to the folder `lost`. */
import { closeSync, fdatasync, fstatSync, ftruncateSync, openSync, writeSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { retryWhileHeld } from '../../base/util/retry-while-held.ts';
import { keepLost } from '../database/lost-folder.ts';
import { gapMarkerOf, HEAD_BYTES, readRecords, tornEndOf, type JournalVisitor } from './record-format.ts';
import { JOURNAL_PREFIX, readNow, segmentPath, segmentsAmong, SYNC_BYTES } from './segment-files.ts';

export interface Segment {
  readonly fd: number;
  /** The journal position of the segment's first record. */
  readonly from: number;
  /** The position after its last byte. */
  readonly to: number;
  readonly isNewest: boolean;
}

export interface Replay {
  readonly dir: string;
  readonly secret: number;
  readonly isSynced: boolean;
  /** The database has applied the records before this position, so they were synced. */
  readonly checkpoint: number;
  /** The position of the first record that must be read. */
  readonly needed: number;
  readonly reader: (position: number) => JournalVisitor;
}

export interface RecoveredSegment {
  /** The position after its last record. */
  readonly end: number;
  /** The number of corrupt bytes. */
  readonly damaged: number;
  /** The folder that has them. */
  readonly kept: string | undefined;
}

export async function recoverSegment(segment: Segment, replay: Replay): Promise<RecoveredSegment> {
  const { fd, from, to, isNewest } = segment;
  const { dir, secret, isSynced, checkpoint, needed, reader } = replay;
  const first = Math.min(Math.max(needed, from), to);
  if (first === to) return { end: to, damaged: 0, kept: undefined };
  // A killed process may have left unsynced records, and the replay can already move the checkpoint past them.
  if (isSynced && to > checkpoint) await promisify(fdatasync)(fd);
  const all = await readRange(dir, segment, first);
  const applied = Math.max(0, checkpoint - first);
  // Only the newest segment can have a torn end. One of another database would look torn from its first byte.
  const mayBeTorn = isNewest && (secretOf(fd, secret) ?? secret) === secret;
  const bytes = mayBeTorn ? all.subarray(0, applied + tornEndOf(all.subarray(applied), secret)) : all;
  const { end, gaps } = readRecords(bytes, secret, (at) => reader(first + at));
  const corrupt = end < bytes.length ? [...gaps, { at: end, length: bytes.length - end }] : gaps;
  const [firstCorrupt] = corrupt;
  const kept =
    firstCorrupt &&
    (await keepLost(dir, `${JOURNAL_PREFIX}${first + firstCorrupt.at}.damaged`, all.subarray(firstCorrupt.at)));
  for (const gap of gaps) writeSync(fd, gapMarkerOf(gap, secret), 0, undefined, first - from + gap.at);
  if (end < all.length) ftruncateSync(fd, first - from + end);
  // A power cut must not bring back, behind new records, those that were cut off.
  if (isSynced && all.subarray(end).some(Boolean)) await promisify(fdatasync)(fd);
  return { end: first + end, damaged: corrupt.reduce((sum, { length }) => sum + length, 0), kept };
}

/**
 * Looks at the journal of a database that has no header.
 * @returns whether anything was ever written to it, and the secret that masks its records
 */
export async function findJournal(dir: string): Promise<{ readonly isUsed: boolean; readonly secret?: number }> {
  let isUsed = false;
  for (const start of segmentsAmong(await readdir(dir))) {
    const fd = await retryWhileHeld(() => openSync(segmentPath(dir, start), 'r'));
    try {
      isUsed ||= start + fstatSync(fd).size > 0;
      const secret = secretOf(fd);
      if (secret !== undefined) return { isUsed, secret };
    } finally {
      closeSync(fd);
    }
  }
  return { isUsed };
}

/**
 * The secret of a segment's first record, if that is intact. No peer can forge a record there.
 * @param expected a secret that needs no proof by the record's checksum
 */
function secretOf(fd: number, expected?: number): number | undefined {
  const head = new DataView(new ArrayBuffer(HEAD_BYTES));
  if (!readNow(fd, new Uint8Array(head.buffer), 0)) return undefined;
  const length = head.getUint32(0);
  const secret = (length ^ head.getUint32(4)) >>> 0;
  if (secret === expected) return secret;
  if (length < HEAD_BYTES || length > fstatSync(fd).size) return undefined;
  const record = new Uint8Array(length);
  const isIntact = readNow(fd, record, 0) && readRecords(record, secret, () => ({ rumors: () => undefined })).end > 0;
  return isIntact ? secret : undefined;
}

/** After an orderly close the database has applied nearly all of a file of many MiB, so the range is mostly short. */
async function readRange(dir: string, { fd, from, to }: Segment, first: number): Promise<Uint8Array> {
  const tail = to - first > SYNC_BYTES ? undefined : new Uint8Array(to - first);
  if (tail !== undefined && readNow(fd, tail, first - from)) return tail;
  return (await readFile(segmentPath(dir, from))).subarray(first - from, to - from);
}
