/**
 * A checkpoint of the rumor table, as in the recovery of a write-ahead log: a starting node loads the table from the
 * newest checkpoint, and replays only the journal entries after it.
 *
 * It holds the table's arrays in their in-memory layout, so loading it visits no rumor. It holds no bodies, and only
 * repeats information of the entries before it. Any reader may skip it and replay those entries instead.
 *
 *     0  9 × f64  see {@link encodeCheckpoint}
 *    72  the arrays, in the order of {@link ARRAYS}
 *        the rumors' ages, unless all are 0
 *
 * Numbers have the byte order of the machine. A machine with the other byte order reads a capacity that does not match
 * the checkpoint's size, and skips the checkpoint. Sans-I/O.
 */
import { partitionPoint } from '../../base/util/partition-point.ts';
import { concat } from '../../base/util/concat.ts';
import type { TableImage } from './rumor-table.ts';

export interface Checkpoint {
  readonly table: TableImage;
  /** The newest rumor that arrived while `tell` was not `anybody`. See `RumorLog.privateTo`. */
  readonly privateTo: number;
  /**
   * An upper bound on the peer columns in use, so that recovery checks only these for senders that it no longer knows.
   */
  readonly columns: number;
  /** The total size of all parts before the checkpoint. If the journal has less, it has dropped or lost some. */
  readonly offset: number;
}

/** The byte range in the journal that holds the entries which one app wrote in one turn of the event loop. */
export interface Span {
  readonly position: number;
  readonly length: number;
}

const FIELDS = 9;
const FIELDS_BYTES = 8 * FIELDS;
/** Name, type and elements per slot of each array. The widest types come first, so that all arrays are aligned. */
const ARRAYS = [
  ['numbers', Float64Array, 1],
  ['positions', Float64Array, 1],
  ['ids', Int32Array, 4],
  ['table', Int32Array, 2],
  ['seconds', Uint32Array, 1],
  ['sizes', Int32Array, 1],
  ['source', Uint16Array, 1],
  ['reach', Uint8Array, 1],
  ['forwarding', Uint8Array, 1],
] as const;

/** The size in bytes of the checkpoint of a rumor table that has room for `capacity` rumors, without ages. */
export function checkpointBytes(capacity: number): number {
  return ARRAYS.reduce((sum, [, type, count]) => sum + capacity * count * type.BYTES_PER_ELEMENT, FIELDS_BYTES);
}

export function encodeCheckpoint({ table, privateTo, columns, offset }: Checkpoint): Uint8Array {
  const { numbers, last, lastRefused, lowest, key } = table;
  const fields = Float64Array.of(numbers.length, last, lastRefused, lowest, ...key, privateTo, columns, offset);
  const arrays = [fields, ...ARRAYS.map(([name]) => table[name]), ...(table.ages.some(Boolean) ? [table.ages] : [])];
  return concat(arrays.map(({ buffer, byteOffset, byteLength }) => new Uint8Array(buffer, byteOffset, byteLength)));
}

/**
 * @param bytes the arrays of the decoded table are views of these bytes
 * @returns `undefined` if the bytes hold no table, or one larger than `maxCapacity`
 */
export function decodeCheckpoint(bytes: Uint8Array, maxCapacity: number): Checkpoint | undefined {
  if (bytes.length < FIELDS_BYTES) return undefined;
  const aligned = bytes.byteOffset % 8 === 0 ? bytes : new Uint8Array(bytes);
  const buffer = aligned.buffer as ArrayBuffer;
  const fields = new Float64Array(buffer, aligned.byteOffset, FIELDS);
  const [capacity = 0, last, lastRefused, lowest, a, b, privateTo = 0, columns = 0, offset = 0] = fields;
  const agesBytes = bytes.length - checkpointBytes(capacity);
  if (capacity > maxCapacity || ![0, capacity * Uint16Array.BYTES_PER_ELEMENT].includes(agesBytes)) return undefined;
  const table: Record<string, unknown> = { last, lastRefused, lowest, key: [a, b] };
  let at = aligned.byteOffset + FIELDS_BYTES;
  for (const [name, type, count] of ARRAYS) {
    table[name] = new type(buffer, at, capacity * count);
    at += capacity * count * type.BYTES_PER_ELEMENT;
  }
  table['ages'] = agesBytes === 0 ? new Uint16Array(capacity) : new Uint16Array(buffer, at, capacity);
  return { table: table as unknown as TableImage, privateTo, columns, offset };
}

/**
 * Whether a journal position lies in one of the byte ranges `spans`, by binary search.
 * @param spans sorted by position
 */
export function isWithin(spans: readonly Span[], position: number): boolean {
  const span = spans[partitionPoint(spans, (one) => one.position <= position) - 1];
  return span !== undefined && position < span.position + span.length;
}
