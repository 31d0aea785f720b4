/**
 * Verifies a table of LevelDB (its doc/table_format.md). LevelDB parses blocks without their checksums. A flipped bit
 * can then hide entries, or fail an assertion, which ends the process. Sans-I/O.
 */
import { maskedCrc32c, viewOf } from './crc32c.ts';
import { LevelDbReader, unsnappy } from './leveldb-reader.ts';

const FOOTER_BYTES = 48;
const MAGIC = 0xdb4775248b80fb57n;
/** After each block: its type (1 byte), and a masked CRC-32C of the block and the type (4). */
const TRAILER_BYTES = 5;
const SNAPPY = 1;
/** LevelDB skips a block of an unknown type. */
const SKIPPED = 0xff;

/** A block's range in its table, without the trailer. */
interface Block {
  readonly at: number;
  readonly end: number;
}

export interface TableDamage {
  readonly data: readonly Block[];
  /** The Bloom filter or the block that lists it. Reads work without them. */
  readonly filters: readonly Block[];
}

/** @returns the corrupt blocks, `'index'` if no block can be found, and `undefined` for an intact table */
export function findTableDamage(table: Uint8Array): TableDamage | 'index' | undefined {
  const view = viewOf(table);
  const footerAt = table.length - FOOTER_BYTES;
  if (footerAt < 0 || view.getBigUint64(table.length - 8, true) !== MAGIC) return 'index';
  const footer = new LevelDbReader(table.subarray(footerAt));
  const meta = readHandle(footer);
  const index = readHandle(footer);
  const isCorrupt = ({ at, end }: Block): boolean => maskedCrc32c(view, at, end + 1) !== view.getUint32(end + 1, true);
  // The footer has no checksum, but its two blocks must lie right before it.
  if (meta.end + TRAILER_BYTES !== index.at || index.end + TRAILER_BYTES !== footerAt || isCorrupt(index))
    return 'index';
  const data = blocksIn(table, index).filter(isCorrupt);
  const filters = isCorrupt(meta) ? [meta] : blocksIn(table, meta).filter(isCorrupt);
  return data.length + filters.length === 0 ? undefined : { data, filters };
}

/**
 * Makes LevelDB skip the corrupt blocks. Its repair then copies the others to a new table. It does not for a filter
 * alone, which therefore gets a right checksum.
 */
export function skipBlocks(table: Uint8Array, { data, filters }: TableDamage): Uint8Array {
  const view = viewOf(table);
  for (const { end } of [...data, ...filters]) table[end] = SKIPPED;
  for (const { at, end } of filters) view.setUint32(end + 1, maskedCrc32c(view, at, end + 1), true);
  return table;
}

/** The blocks that an intact block lists. */
function blocksIn(table: Uint8Array, { at, end }: Block): readonly Block[] {
  if (table[end] === SKIPPED) return [];
  const block = table[end] === SNAPPY ? unsnappy(table.subarray(at, end)) : table.subarray(at, end);
  const restarts = viewOf(block).getUint32(block.length - 4, true);
  const entries = new LevelDbReader(block.subarray(0, block.length - 4 * (restarts + 1)));
  const blocks: Block[] = [];
  while (!entries.isDone) {
    // The lengths of the key's shared prefix, of its rest, and of the value.
    entries.varint();
    const keyBytes = entries.varint();
    entries.varint();
    entries.take(keyBytes);
    blocks.push(readHandle(entries));
  }
  return blocks;
}

function readHandle(reader: LevelDbReader): Block {
  const at = reader.varint();
  return { at, end: at + reader.varint() };
}
