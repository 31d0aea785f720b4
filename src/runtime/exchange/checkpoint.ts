/**
 * A checkpoint of the rumor table, as in the recovery of a write-ahead log: a starting node loads the table from the
 * newest checkpoint, and replays only the journal entries after it.
 *
 * It holds the table's arrays in their in-memory layout, so loading it visits no rumor. It holds no bodies, and only
 * repeats information of the entries before it. Any reader may skip it and replay those entries instead.
 *
 *     0  9 × f64  see {@link encodeCheckpoint}
 *    72  the arrays, in the order of {@link ARRAYS}
 *
 * Numbers have the byte order of the machine. A machine with the other byte order reads a capacity that does not match
 * the checkpoint's size, and skips the checkpoint. Sans-I/O.
 */
import { concat } from '../../base/util/concat.ts';
import type { TableImage } from './rumor-table.ts';

export interface Checkpoint {
  readonly table: TableImage;
  /**
   * The number of the newest rumor that arrived while the topic was restricted to some peers, by a `tell` other than
   * `anybody`. A new subscriber is sent recent rumors only from after this number.
   */
  readonly privateTo: number;
  /**
   * An upper bound on the peer indexes (columns of the rumor table) in use when the checkpoint was taken. The table
   * stores each rumor's sender as such an index. After a restart, an index may no longer belong to any known peer, and
   * recovery then replaces it in the rumors with a placeholder for an unidentified sender. It has to check only the
   * indexes below this number.
   */
  readonly columns: number;
  /**
   * The bytes that this topic had written to the journal before the checkpoint. If recovery finds fewer, the journal
   * was truncated or damaged, and the checkpoint lists rumors that are gone.
   */
  readonly offset: number;
}

/** The byte range in the journal that holds the entries which one topic wrote in one turn of the event loop. */
export interface Span {
  readonly position: number;
  readonly length: number;
}

const FIELDS = 9;
const FIELDS_BYTES = 8 * FIELDS;
/**
 * The typed arrays of the rumor table that a checkpoint stores: field name, array type, and elements for each slot of
 * the table. The widest types come first, so that all arrays are aligned.
 */
const ARRAYS = [
  ['numbers', Float64Array, 1],
  ['positions', Float64Array, 1],
  ['ids', Int32Array, 4],
  ['table', Int32Array, 2],
  ['seconds', Uint32Array, 1],
  ['sizes', Int32Array, 1],
  ['source', Uint16Array, 1],
  ['reach', Uint8Array, 1],
  ['hold', Uint8Array, 1],
] as const;

/** The size in bytes of the checkpoint of a rumor table that has room for `capacity` rumors. */
export function checkpointBytes(capacity: number): number {
  return ARRAYS.reduce((sum, [, type, count]) => sum + capacity * count * type.BYTES_PER_ELEMENT, FIELDS_BYTES);
}

export function encodeCheckpoint({ table, privateTo, columns, offset }: Checkpoint): Uint8Array {
  const { numbers, last, lastRefused, lowest, key } = table;
  const fields = Float64Array.of(numbers.length, last, lastRefused, lowest, ...key, privateTo, columns, offset);
  const arrays = [fields, ...ARRAYS.map(([name]) => table[name])];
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
  if (capacity > maxCapacity || bytes.length !== checkpointBytes(capacity)) return undefined;
  const table: Record<string, unknown> = { last, lastRefused, lowest, key: [a, b] };
  let at = aligned.byteOffset + FIELDS_BYTES;
  for (const [name, type, count] of ARRAYS) {
    table[name] = new type(buffer, at, capacity * count);
    at += capacity * count * type.BYTES_PER_ELEMENT;
  }
  return { table: table as unknown as TableImage, privateTo, columns, offset };
}

/**
 * Whether a journal position lies in one of the byte ranges `spans`, by binary search.
 * @param spans sorted by position
 */
export function isWithin(spans: readonly Span[], position: number): boolean {
  let [low, high] = [0, spans.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (spans[middle]!.position <= position) low = middle + 1;
    else high = middle;
  }
  return low > 0 && position < spans[low - 1]!.position + spans[low - 1]!.length;
}
