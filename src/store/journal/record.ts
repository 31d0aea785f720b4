/**
 * One record of the journal. Either all of it counts, or nothing.
 *
 *     0  u32  length of the record
 *     4 u32 the same XOR a secret number, so that a record cannot be forged inside a rumor, and damaged bytes are
 *     skipped quickly
 *     8  u32  CRC-32 of the rest
 *    12 entries: u8 kind, u8 0, u16 length of the key or name, u32 length of the value, then the key or name, and the
 *    value
 *
 * Numbers are big-endian. A record is written in pieces, so that large values are never copied.
 */
import { Buffer, crc32 } from '#platform';
import { Slab } from '../../slab.ts';
import { writeUint32 } from '../database/layout.ts';
import type { Operation } from '../database/database.ts';

/** Sets a key of the database. */
const PUT = 1;
/** Deletes a key of the database. */
const DELETE = 2;
/** Ids that the node remembers from now on (packing.ts). */
const IDS = 3;
/** A part of an agent's log of rumors. The name is UTF-16, since it may be any string. */
const RUMORS = 4;

const HEAD_BYTES = 12;
const COVER_BYTES = 8;
const ENTRY_BYTES = 8;
const NOTHING = new Uint8Array(0);
/** A value up to this size is copied, which is faster than a checksum call and an I/O vector of its own. */
const MAX_COPIED_BYTES = 1024;

/** Holds the copied bytes of records until they are written. */
const slab = new Slab();

export interface JournalRecord {
  readonly operations: readonly Operation[];
  /** Packed records of ids. */
  readonly ids: Uint8Array;
  /** Each agent's parts are written one behind the other. */
  readonly rumors: readonly { readonly agent: string; readonly parts: readonly Uint8Array[] }[];
}

export interface EncodedRecord {
  readonly pieces: readonly Uint8Array[];
  readonly length: number;
  /** Where each agent's rumors begin in the record, in the order of {@link JournalRecord.rumors}. */
  readonly rumorsAt: readonly number[];
}

type Entry = readonly [kind: number, name: Uint8Array, parts: readonly Uint8Array[]];

/** @param secret a number below 2^32 that only this node knows */
export function encodeRecord({ operations, ids, rumors }: JournalRecord, secret: number): EncodedRecord {
  const entries = operations.map((operation): Entry =>
    operation.type === 'put' ? [PUT, operation.key, [operation.value]] : [DELETE, operation.key, []],
  );
  if (ids.length > 0) entries.push([IDS, NOTHING, [ids]]);
  for (const { agent, parts } of rumors) entries.push([RUMORS, Buffer.from(agent, 'utf16le'), parts]);
  let copiedBytes = HEAD_BYTES;
  for (const [, name, parts] of entries) {
    copiedBytes += ENTRY_BYTES + name.length;
    for (const { length } of parts) if (length <= MAX_COPIED_BYTES) copiedBytes += length;
  }
  const copied = slab.take(copiedBytes);
  const pieces: Uint8Array[] = [];
  const rumorsAt: number[] = [];
  let from = 0;
  let at = HEAD_BYTES;
  let length = HEAD_BYTES;
  for (const [kind, name, parts] of entries) {
    const size = parts.reduce((sum, part) => sum + part.length, 0);
    writeUint32(copied, at, (kind << 24) | (name.length & 0xffff));
    writeUint32(copied, at + 4, size);
    copied.set(name, at + ENTRY_BYTES);
    at += ENTRY_BYTES + name.length;
    length += ENTRY_BYTES + name.length + size;
    if (kind === RUMORS) rumorsAt.push(length - size);
    for (const part of parts) {
      if (part.length > MAX_COPIED_BYTES) {
        if (at > from) pieces.push(copied.subarray(from, at));
        pieces.push(part);
        from = at;
      } else {
        copied.set(part, at);
        at += part.length;
      }
    }
  }
  if (at > from) pieces.push(from === 0 ? copied : copied.subarray(from));
  writeUint32(copied, 0, length);
  writeUint32(copied, 4, length ^ secret);
  const checksum = pieces.reduce((sum, piece, i) => crc32(i === 0 ? piece.subarray(HEAD_BYTES) : piece, sum), 0);
  writeUint32(copied, 8, checksum);
  return { pieces, length, rumorsAt };
}

/** Damaged bytes between two records. */
export interface Gap {
  readonly at: number;
  readonly length: number;
}

/**
 * Reads all whole records.
 * @param secret as for {@link encodeRecord}
 * @param reader is called for each record, with its place in `bytes`
 * @returns where the last record ends, and the damage before that
 */
export function readRecords(
  bytes: Uint8Array,
  secret: number,
  reader: (at: number) => RecordReader,
): { readonly end: number; readonly gaps: readonly Gap[] } {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const gaps: Gap[] = [];
  let end = 0;
  for (let at = 0; at + HEAD_BYTES <= bytes.length;) {
    const length = view.getUint32(at);
    const next = at + length;
    const mark = (view.getUint32(at + 4) ^ secret) >>> 0;
    const isWhole = length >= COVER_BYTES && next <= bytes.length;
    const isCover = isWhole && mark === ~length >>> 0;
    const isRecord =
      isWhole &&
      mark === length &&
      length >= HEAD_BYTES &&
      crc32(bytes.subarray(at + HEAD_BYTES, next)) === view.getUint32(at + 8);
    if (!isCover && !isRecord) {
      at += 1;
      continue;
    }
    if (isRecord) readRecord(view, bytes, at, next, reader(at));
    if (at > end) gaps.push({ at: end, length: at - end });
    at = end = next;
  }
  return { end, gaps };
}

/** Marks a gap as known, so that it is skipped and not reported again. Write it over the first bytes of the gap. */
export function coverOf({ length }: Gap, secret: number): Uint8Array {
  const cover = new Uint8Array(COVER_BYTES);
  writeUint32(cover, 0, length);
  writeUint32(cover, 4, ~length ^ secret);
  return cover;
}

/** Called for each entry of a record. Bytes are not copied. */
export interface RecordReader {
  /** Without it and `ids`, those entries are skipped at no cost. */
  operation?(operation: Operation): void;
  ids?(records: Uint8Array): void;
  /** @param offset where the part begins in the record */
  rumors(agent: string, part: Uint8Array, offset: number): void;
}

function readRecord(view: DataView, bytes: Uint8Array, at: number, end: number, reader: RecordReader): void {
  for (let from = at + HEAD_BYTES; from < end;) {
    const kind = view.getUint8(from);
    const valueAt = from + ENTRY_BYTES + view.getUint16(from + 2);
    const next = valueAt + view.getUint32(from + 4);
    const nameAt = from + ENTRY_BYTES;
    if (kind === PUT)
      reader.operation?.({ type: 'put', key: bytes.subarray(nameAt, valueAt), value: bytes.subarray(valueAt, next) });
    else if (kind === DELETE) reader.operation?.({ type: 'del', key: bytes.subarray(nameAt, valueAt) });
    else if (kind === IDS) reader.ids?.(bytes.subarray(valueAt, next));
    else if (kind === RUMORS) {
      const agent = Buffer.from(bytes.subarray(nameAt, valueAt)).toString('utf16le');
      reader.rumors(agent, bytes.subarray(valueAt, next), valueAt - at);
    }
    from = next;
  }
}
