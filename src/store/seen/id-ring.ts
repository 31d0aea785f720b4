/**
 * A bounded FIFO set of ids in typed arrays: a ring buffer in arrival order, indexed by a hash table with linear
 * probing. It allocates only when it grows.
 *
 * The ring stores the first 16 bytes of each id, which is a SHA-256. Two of a million ids collide by chance once in
 * 2^89. An author needs 2^64 hashes to make two of their own messages collide, and 2^128 to collide with somebody
 * else's.
 *
 * In a full ring an id takes 16 bytes, 8 to 16 more in the hash table, and the size of its associated values (columns).
 * Just after the ring has grown, an id takes twice as much. Sans-I/O.
 */
import { assert } from '../../base/errors.ts';
import { hexDigit, MAX_SEEN_IDS, type RumorId } from '../../base/ids.ts';

/** An array with one value for each id, indexed by the id's slot in the ring buffer. */
export type Column = Uint8Array | Uint16Array | Uint32Array | Float64Array;
export type Columns = Readonly<Record<string, Column>>;

/**
 * Two secret odd 32-bit numbers. Authors can grind id prefixes, so the index is a keyed hash of the first 64 bits
 * (multiply-shift, Dietzfelbinger et al. 1997), which ids must share entirely to collide.
 */
export type IdHashKey = readonly [number, number];

/**
 * The index in the hash table at which the probing for an id starts.
 * @param first the id's first 32 bits
 * @param second its next 32 bits
 * @param shift 32 - log2 of the table's length
 */
export function hashIndex(first: number, second: number, key: IdHashKey, shift: number): number {
  return (Math.imul(first, key[0]) + Math.imul(second, key[1])) >>> shift;
}

const WORDS = 4;
/** The initial capacity, which doubles as needed. It is small, since rings would be most of an idle node's RAM. */
const FIRST_CAPACITY = 64;

/** A bounded set of ids. The slot of an id, its index in the ring buffer, is valid until the next `add`. */
export class IdRing<C extends Columns> {
  readonly #maxIds: number;
  readonly #key: IdHashKey;
  readonly #makeColumns: (capacity: number) => C;
  #columns: C;
  #words: Uint32Array;
  /** The hash table: slot + 1, or 0 if empty. Its length is a power of two, and at least twice the capacity. */
  #table: Uint32Array;
  #shift: number;
  #capacity: number;
  #head = 0;
  #size = 0;
  // The first four words of the id that was last looked up.
  #a = 0;
  #b = 0;
  #c = 0;
  #d = 0;

  /**
   * @param maxIds from 1 to {@link MAX_SEEN_IDS}. In a full ring, `add` drops the oldest.
   * @param expected the number of ids to preallocate for
   */
  constructor(maxIds: number, key: IdHashKey, makeColumns: (capacity: number) => C, expected = 0) {
    assert(maxIds >= 1 && maxIds <= MAX_SEEN_IDS, 'a ring has room for 1 to 2^27 ids');
    this.#maxIds = maxIds;
    this.#key = key;
    this.#makeColumns = makeColumns;
    this.#capacity = Math.min(Math.max(FIRST_CAPACITY, expected), maxIds);
    this.#columns = makeColumns(this.#capacity);
    this.#words = new Uint32Array(this.#capacity * WORDS);
    this.#table = makeTable(this.#capacity);
    this.#shift = 1 + Math.clz32(this.#table.length);
  }

  get size(): number {
    return this.#size;
  }

  /** The columns, indexed by slot. Do not retain them, since `add` may replace them. */
  get columns(): C {
    return this.#columns;
  }

  /** The slot of the oldest id. The ring must not be empty. */
  get oldest(): number {
    return this.#head;
  }

  /** Looks an id up. @returns its slot, or -1 */
  find(id: RumorId): number {
    this.#a = hexWord(id, 0);
    this.#b = hexWord(id, 8);
    this.#c = hexWord(id, 16);
    this.#d = hexWord(id, 24);
    return this.#locate();
  }

  /** Like {@link find}, for a binary id at offset `at`. Reads its first 16 bytes. */
  findBytes(bytes: Uint8Array, at: number): number {
    this.#a = byteWord(bytes, at);
    this.#b = byteWord(bytes, at + 4);
    this.#c = byteWord(bytes, at + 8);
    this.#d = byteWord(bytes, at + 12);
    return this.#locate();
  }

  /** Adds the id that was last looked up and not found. Its columns still hold the values of the slot's former id. */
  add(): number {
    if (this.#size === this.#maxIds) this.dropOldest();
    if (this.#size === this.#capacity) this.#grow();
    const slot = (this.#head + this.#size) % this.#capacity;
    this.#write(slot);
    this.#size += 1;
    this.#link(slot);
    return slot;
  }

  /** Overwrites `slot` with the id that was last looked up and not found. The new id inherits the slot's age. */
  replace(slot: number): void {
    this.#unlink(slot);
    this.#write(slot);
    this.#link(slot);
  }

  /** The slot of the n-th id after the oldest. `n` must be below `size`. */
  slotAt(n: number): number {
    return (this.#head + n) % this.#capacity;
  }

  /** Evicts the oldest id. The ring must not be empty. */
  dropOldest(): void {
    this.#unlink(this.#head);
    this.#head = (this.#head + 1) % this.#capacity;
    this.#size -= 1;
  }

  #write(slot: number): void {
    this.#words[slot * WORDS] = this.#a;
    this.#words[slot * WORDS + 1] = this.#b;
    this.#words[slot * WORDS + 2] = this.#c;
    this.#words[slot * WORDS + 3] = this.#d;
  }

  #locate(): number {
    const table = this.#table;
    const words = this.#words;
    const mask = table.length - 1;
    for (let bucket = hashIndex(this.#a, this.#b, this.#key, this.#shift); ; bucket = (bucket + 1) & mask) {
      const slot = table[bucket]! - 1;
      if (slot < 0) return -1;
      const at = slot * WORDS;
      if (words[at] === this.#a && words[at + 1] === this.#b && words[at + 2] === this.#c && words[at + 3] === this.#d)
        return slot;
    }
  }

  #homeOf(slot: number): number {
    return hashIndex(this.#words[slot * WORDS]!, this.#words[slot * WORDS + 1]!, this.#key, this.#shift);
  }

  #link(slot: number): void {
    const mask = this.#table.length - 1;
    let bucket = this.#homeOf(slot);
    while (this.#table[bucket] !== 0) bucket = (bucket + 1) & mask;
    this.#table[bucket] = slot + 1;
  }

  /** Removes a slot from the hash table by backward-shift deletion, so that no probe sequence ends too early. */
  #unlink(slot: number): void {
    const table = this.#table;
    const mask = table.length - 1;
    let hole = this.#homeOf(slot);
    while (table[hole] !== slot + 1) hole = (hole + 1) & mask;
    for (let bucket = (hole + 1) & mask; table[bucket] !== 0; bucket = (bucket + 1) & mask) {
      const home = this.#homeOf(table[bucket]! - 1);
      if (((bucket - home) & mask) < ((bucket - hole) & mask)) continue;
      table[hole] = table[bucket]!;
      hole = bucket;
    }
    table[hole] = 0;
  }

  #grow(): void {
    const capacity = Math.min(this.#capacity * 2, this.#maxIds);
    const columns = this.#makeColumns(capacity);
    for (const [name, column] of Object.entries(this.#columns)) unroll(column, columns[name]!, this.#head);
    const words = new Uint32Array(capacity * WORDS);
    unroll(this.#words, words, this.#head * WORDS);
    this.#columns = columns;
    this.#words = words;
    this.#capacity = capacity;
    this.#head = 0;
    this.#table = makeTable(capacity);
    this.#shift = 1 + Math.clz32(this.#table.length);
    for (let slot = 0; slot < this.#size; slot += 1) this.#link(slot);
  }
}

function makeTable(capacity: number): Uint32Array {
  return new Uint32Array(2 ** Math.ceil(Math.log2(Math.max(2 * capacity, 2))));
}

/** Copies a full ring buffer into a larger array, so that its oldest item, at `head`, moves to index 0. */
function unroll(from: Column, to: Column, head: number): void {
  to.set(from.subarray(head));
  to.set(from.subarray(0, head), from.length - head);
}

function byteWord(bytes: Uint8Array, at: number): number {
  return ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0;
}

function hexWord(hex: string, at: number): number {
  let word = 0;
  for (let i = at; i < at + 8; i += 1) word = (word << 4) | hexDigit(hex.charCodeAt(i));
  return word >>> 0;
}
