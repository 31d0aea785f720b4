/**
 * The format of a journal record, which is the unit of atomicity.
 *
 *     offset 0   u32  length of the record
 *     offset 4   u32  the length XOR a secret
 *     offset 8   u32  CRC-32 of the entries
 *     offset 12       entries, each: u8 kind, u8 0, u16 length of the key, u32 length of the value, key, value
 *
 * The secret prevents a peer from forging a record inside a rumor, and lets a scan skip corrupt bytes quickly. Numbers
 * are big-endian. A record is written as several pieces, so that large values are never copied.
 */
import { Buffer, crc32 } from '#platform';
import { Slab } from '../../base/util/slab-allocator.ts';
import { writeUint32 } from '../database/key-layout.ts';
import type { Operation } from '../database/abstract-level-operations.ts';

// The kinds of entries in a journal record. Readers skip unknown kinds, such as kind 0, which marks an entry that
// purge/journal-value-eraser.ts has erased.

/** Sets a key of the database. */
const PUT = 1;
/** Deletes a key of the database. */
const DELETE = 2;
/** Adds ids to the seen-set (seen/id-record.ts). */
const IDS = 3;
/**
 * The kind of journal entry whose value is appended to an agent's rumor log. The entry's key is the agent's name,
 * encoded as UTF-16 because a name may be any JavaScript string.
 */
const RUMORS = 4;

export const HEAD_BYTES = 12;
const GAP_MARKER_BYTES = 8;
export const ENTRY_BYTES = 8;
const NOTHING = new Uint8Array(0);
/**
 * A value up to this size is copied into the record's buffer. That is faster than leaving it in its own buffer, which
 * needs its own CRC call and its own item in `writev`.
 */
const MAX_COPIED_BYTES = 1024;

/**
 * Allocates the small buffers for encoding journal records: their headers, and copies of small values. These buffers
 * are needed only until the record is written to disk.
 */
const slab = new Slab();

export interface JournalRecord {
  readonly operations: readonly Operation[];
  /** The ids that this journal record adds to the seen-set, as concatenated id records of a fixed size. */
  readonly ids: Uint8Array;
  /**
   * The data that this journal record appends to each agent's log of rumors. An agent's data come as a list of buffers
   * (`parts`), which are written back to back.
   */
  readonly rumors: readonly { readonly agent: string; readonly parts: readonly Uint8Array[] }[];
}

export interface EncodedRecord {
  readonly pieces: readonly Uint8Array[];
  readonly length: number;
  /** Where each agent's rumors begin in the record, in the order of {@link JournalRecord.rumors}. */
  readonly rumorsAt: readonly number[];
}

/**
 * Encodes a journal record.
 * @param secret a number below 2^32 that only this node knows, and that is XORed into the record's header. Without it,
 *   a peer could send a rumor whose bytes look like a journal record, and recovery could take them for a real one when
 *   it scans past a corrupt part of the journal
 */
export function encodeRecord(record: JournalRecord, secret: number): EncodedRecord {
  const writer = new RecordWriter(copiedBytesOf(record));
  for (const operation of record.operations) {
    const value = operation.type === 'put' ? operation.value : NOTHING;
    writer.entry(operation.type === 'put' ? PUT : DELETE, operation.key, value.length);
    writer.add(value);
  }
  if (record.ids.length > 0) {
    writer.entry(IDS, NOTHING, record.ids.length);
    writer.add(record.ids);
  }
  const rumorsAt: number[] = [];
  for (const { agent, parts } of record.rumors) {
    writer.entry(RUMORS, nameOf(agent), sizeOf(parts));
    rumorsAt.push(writer.length);
    for (const part of parts) writer.add(part);
  }
  return { pieces: writer.end(secret), length: writer.length, rumorsAt };
}

/**
 * The size of the buffer into which a record's headers, keys and small values are copied. Large values do not count,
 * since they are written from their own buffers.
 */
function copiedBytesOf({ operations, ids, rumors }: JournalRecord): number {
  let bytes = HEAD_BYTES + (ids.length > 0 ? ENTRY_BYTES + copied(ids) : 0);
  for (const operation of operations)
    bytes += ENTRY_BYTES + operation.key.length + (operation.type === 'put' ? copied(operation.value) : 0);
  for (const { agent, parts } of rumors) {
    bytes += ENTRY_BYTES + 2 * agent.length;
    for (const part of parts) bytes += copied(part);
  }
  return bytes;
}

function copied({ length }: Uint8Array): number {
  return length > MAX_COPIED_BYTES ? 0 : length;
}

function sizeOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, part) => sum + part.length, 0);
}

/** A one-entry cache of an agent's name in UTF-16, since most nodes mostly write the rumors of one agent. */
let last: { readonly agent: string; readonly name: Uint8Array } = { agent: '', name: NOTHING };

function nameOf(agent: string): Uint8Array {
  if (last.agent !== agent) last = { agent, name: Buffer.from(agent, 'utf16le') };
  return last.name;
}

class RecordWriter {
  /** The size in bytes of the journal record that is being built: its header, and all that has been added to it. */
  length: number = HEAD_BYTES;
  readonly #copied: Uint8Array;
  readonly #pieces: Uint8Array[] = [];
  /**
   * A record is written as a list of buffers (`#pieces`), in which slices of one buffer for headers and small values
   * (`#copied`) alternate with large values. The slice that is being filled now runs from `#from` to `#at`.
   */
  #from = 0;
  #at = HEAD_BYTES;

  constructor(copiedBytes: number) {
    this.#copied = slab.take(copiedBytes);
  }

  /** Writes an entry's header and key. Calls of {@link add} must follow, with `size` bytes in total. */
  entry(kind: number, name: Uint8Array, size: number): void {
    writeUint32(this.#copied, this.#at, (kind << 24) | (name.length & 0xffff));
    writeUint32(this.#copied, this.#at + 4, size);
    this.#copied.set(name, this.#at + ENTRY_BYTES);
    this.#at += ENTRY_BYTES + name.length;
    this.length += ENTRY_BYTES + name.length;
  }

  add(part: Uint8Array): void {
    this.length += part.length;
    if (part.length > MAX_COPIED_BYTES) {
      this.#cut();
      this.#pieces.push(part);
    } else {
      this.#copied.set(part, this.#at);
      this.#at += part.length;
    }
  }

  end(secret: number): readonly Uint8Array[] {
    this.#cut();
    const checksum = this.#pieces.reduce(
      (sum, piece, i) => crc32(i === 0 ? piece.subarray(HEAD_BYTES) : piece, sum),
      0,
    );
    writeUint32(this.#copied, 0, this.length);
    writeUint32(this.#copied, 4, this.length ^ secret);
    writeUint32(this.#copied, 8, checksum);
    return this.#pieces;
  }

  #cut(): void {
    if (this.#at > this.#from) this.#pieces.push(this.#copied.subarray(this.#from, this.#at));
    this.#from = this.#at;
  }
}

/** A range of corrupt bytes between two records. */
export interface Gap {
  readonly at: number;
  readonly length: number;
}

/**
 * Reads all intact records, and resynchronises after corrupt bytes.
 * @param secret the number that was XORed into each record's header when it was written, so that a peer cannot forge a
 *   record inside a rumor
 * @param reader is called for each record, with its offset in `bytes`
 * @returns the end of the last record, and the corrupt ranges before it
 */
export function readRecords(
  bytes: Uint8Array,
  secret: number,
  reader: (at: number) => JournalVisitor,
): { readonly end: number; readonly gaps: readonly Gap[] } {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const gaps: Gap[] = [];
  let end = 0;
  for (let at = 0; at + HEAD_BYTES <= bytes.length;) {
    const length = view.getUint32(at);
    const next = at + length;
    const mark = (view.getUint32(at + 4) ^ secret) >>> 0;
    const isWhole = length >= GAP_MARKER_BYTES && next <= bytes.length;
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

/**
 * Encodes a marker that makes later scans skip a range of corrupt bytes without reporting it again. Write the marker
 * over the first bytes of that range.
 */
export function gapMarkerOf({ length }: Gap, secret: number): Uint8Array {
  const cover = new Uint8Array(GAP_MARKER_BYTES);
  writeUint32(cover, 0, length);
  writeUint32(cover, 4, ~length ^ secret);
  return cover;
}

/** Receives the entries of one record. The bytes are views, not copies. */
export interface JournalVisitor {
  /**
   * Receives a put or a delete of a database key. This callback is optional, and so is `ids`, which receives additions
   * to the seen-set. If one is absent, its entries are skipped without being decoded.
   */
  operation?(operation: Operation): void;
  ids?(records: Uint8Array): void;
  /**
   * Receives bytes that this journal record appends to an agent's log of rumors.
   * @param offset the position of those bytes, counted from the start of the journal record
   */
  rumors(agent: string, part: Uint8Array, offset: number): void;
}

function readRecord(view: DataView, bytes: Uint8Array, at: number, end: number, reader: JournalVisitor): void {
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
