/**
 * Verifies LevelDB's own write-ahead log, and its manifest, which has the same format (its doc/log_format.md). While it
 * opens, LevelDB skips corrupt records of the log and applies the later ones, without an error. Sans-I/O.
 */
import { concat } from '../../base/util/concat.ts';
import { maskedCrc32c, viewOf } from './crc32c.ts';

const BLOCK_BYTES = 32_768;
/** A masked CRC-32C (4 bytes) of the type and the payload, the payload's length (2), and the type (1). */
const HEADER_BYTES = 7;
/** The types of records. A write that spans blocks is a first record, any middle ones, and a last one. */
const FULL = 1;
const FIRST = 2;
const LAST = 4;
/** The smallest unit that a disk writes whole or not at all. */
const SECTOR_BYTES = 512;

/**
 * Describes the first corrupt record. A torn last write is no damage: a crash has cut it short, or has left sectors of
 * it as zeros.
 * @param closedAt the log's intact length when the database was closed, before which nothing can be torn
 */
export function findLogDamage(log: Uint8Array, closedAt = 0): string | undefined {
  const at = intactLength(log);
  if (at < closedAt) return `dropping ${closedAt - at} bytes at offset ${at}`;
  if (at + HEADER_BYTES > log.length || (isUnfinished(log, at) && !hasWriteAfter(log, at))) return undefined;
  return `dropping ${blockEndOf(log, at) - at} bytes at offset ${at}`;
}

/** The offset of the first record that is not intact, or the log's length. @param from the start of a record */
export function intactLength(log: Uint8Array, from = 0, visit?: (type: number, payload: Uint8Array) => void): number {
  const view = viewOf(log);
  for (let at = from; ;) {
    const rest = BLOCK_BYTES - (at % BLOCK_BYTES);
    if (rest < HEADER_BYTES) at = Math.min(at + rest, log.length);
    if (!isIntact(view, at)) return at;
    visit?.(view.getUint8(at + HEADER_BYTES - 1), log.subarray(at + HEADER_BYTES, endOf(view, at)));
    at = endOf(view, at);
  }
}

/** The whole writes before the first record that is not intact. */
export function writesIn(log: Uint8Array): readonly Uint8Array[] {
  const writes: Uint8Array[] = [];
  const parts: Uint8Array[] = [];
  intactLength(log, 0, (type, payload) => {
    parts.push(payload);
    if (type === FULL || type === LAST) writes.push(concat(parts.splice(0)));
  });
  return writes;
}

/** Zeroes the records that an opening LevelDB would skip, since its repair reads them without their checksums. */
export function blankDamage(log: Uint8Array): Uint8Array {
  for (let at = intactLength(log); at < log.length; at = intactLength(log, blockEndOf(log, at)))
    log.fill(0, at, blockEndOf(log, at));
  return log;
}

function isUnfinished(log: Uint8Array, at: number): boolean {
  const end = endOf(viewOf(log), at);
  if (end > log.length) return true;
  for (let sector = at - (at % SECTOR_BYTES); sector < end; sector += SECTOR_BYTES)
    if (!log.subarray(Math.max(sector, at), sector + SECTOR_BYTES).some(Boolean)) return true;
  return false;
}

function hasWriteAfter(log: Uint8Array, after: number): boolean {
  const view = viewOf(log);
  for (let at = after + 1; at + HEADER_BYTES <= log.length; at += 1) {
    const type = log[at + HEADER_BYTES - 1];
    if ((type === FULL || type === FIRST) && isIntact(view, at)) return true;
  }
  return false;
}

function isIntact(view: DataView, at: number): boolean {
  if (at + HEADER_BYTES > view.byteLength) return false;
  const end = endOf(view, at);
  return end <= blockEndOf(view, at) && maskedCrc32c(view, at + HEADER_BYTES - 1, end) === view.getUint32(at, true);
}

function endOf(view: DataView, at: number): number {
  return at + HEADER_BYTES + view.getUint16(at + 4, true);
}

function blockEndOf({ byteLength }: ArrayBufferView, at: number): number {
  return Math.min(at - (at % BLOCK_BYTES) + BLOCK_BYTES, byteLength);
}
