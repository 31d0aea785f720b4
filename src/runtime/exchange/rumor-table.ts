/**
 * The newest rumors of one topic: ids, reach, and which peer has which. Pure.
 *
 * Rumors are numbered from 1 on, and number n lies at n modulo the capacity: its slot. Peers and the app read the same
 * numbers, each at its own pace. Everything lies in typed arrays, so finding a copy and noting its sender allocates
 * nothing.
 *
 * How far a rumor may go is counted in three ways: `reach` is the hops that are left here, `hops` in a frame are those
 * left at its receiver, `reach - 1`, and `told` is what a peer knows, with 0 for a rumor that it lacks. So a peer that
 * we send a rumor to is told our `reach`, and one that brings it with `hops` was told `hops + 2`.
 *
 * When all slots are taken, a new rumor takes the slot of the oldest. Some old rumors can be kept: new numbers then
 * skip their slots.
 */
import { HALF_ID_BYTES } from '../../base/ids.ts';

const WORDS = HALF_ID_BYTES / 4;
/** A quiet topic begins with these. Both double as needed. */
const FIRST_CAPACITY = 64;
const FIRST_WIDTH = 8;
/** The highest value of half a byte. */
const NIBBLE = 15;

/** Two odd secret numbers. Without them an author could craft ids that all land in one place of the table. */
export type RumorHashKey = readonly [number, number];

/** Whether a rumor may leave this node. */
export const Hold = {
  none: 0,
  /** Not until it is released. Passing delays relays, so that nobody can tell them from our own rumors. */
  waits: 1,
  /** Never: its schema refuses it. */
  stays: 2,
} as const;

/** The part of a {@link RumorTable} that outlives a process. The table documents the members. */
export interface TableImage {
  readonly last: number;
  readonly lastRefused: number;
  readonly lowest: number;
  readonly key: RumorHashKey;
  readonly numbers: Float64Array;
  readonly positions: Float64Array;
  readonly ids: Int32Array;
  readonly table: Int32Array;
  readonly seconds: Uint32Array;
  readonly sizes: Int32Array;
  readonly source: Uint16Array;
  readonly reach: Uint8Array;
  readonly hold: Uint8Array;
}

export class RumorTable<Rumor> {
  /** The newest number; 0: there is none. */
  last = 0;
  /** The number of the newest rumor that the schema refused; 0: there is none. */
  lastRefused = 0;
  /** No rumor from the journal has a lower number, so {@link restored} need not look at every slot. */
  lowest: number = Infinity;
  /** A power of two. */
  capacity = 0;
  /** By slot. 0: free. */
  numbers: Float64Array = new Float64Array(0);
  /** How many hops a rumor may still go from here. */
  reach: Uint8Array = new Uint8Array(0);
  /** See {@link Hold}. */
  hold: Uint8Array = new Uint8Array(0);
  /** The column of the peer that brought it, plus 1. 0: our own. */
  source: Uint16Array = new Uint16Array(0);
  /** When it came, in seconds since 1970. */
  seconds: Uint32Array = new Uint32Array(0);
  /** Bytes of each record, head and body. */
  sizes: Int32Array = new Int32Array(0);
  /** Where each record lies in the journal. */
  positions: Float64Array = new Float64Array(0);
  /** The newest records. Older ones are read from the journal. */
  records: (Uint8Array<ArrayBuffer> | undefined)[] = [];
  /** Rumors that the app has yet to get. */
  unread: (Rumor | undefined)[] = [];
  readonly #maxCapacity: number;
  #key: RumorHashKey;
  #ids: Int32Array = new Int32Array(0);
  /** Slot + 1 by hash; 0 is free. At most half full. */
  #table: Int32Array = new Int32Array(0);
  #shift = 0;
  /**
   * A row for each rumor, a byte for each peer. Lower half: the reach that we told the peer, or it told us, plus 1; 0:
   * it does not have the rumor. Upper half: the same, once it is on the peer's disk. If the halves are equal, nothing
   * is under way.
   */
  #known = new Uint8Array(0);
  /** A bit for each rumor and peer: whether the peer told us of the rumor. */
  #receivedFrom = new Uint8Array(0);
  #width = FIRST_WIDTH;
  /** Numbers of old rumors whose slots are skipped, in order. */
  #retained: number[] = [];

  /** @param maxCapacity a power of two, from 64 on */
  constructor(maxCapacity: number, key: RumorHashKey) {
    this.#maxCapacity = maxCapacity;
    this.#key = key;
    this.#resize(FIRST_CAPACITY, FIRST_WIDTH);
  }

  /** @returns the slot of a number; -1: that rumor is not here */
  slotOf(number: number): number {
    const slot = number & (this.capacity - 1);
    return this.numbers[slot] === number ? slot : -1;
  }

  /** @returns the number of the first rumor here from this number on; `last + 1` or more if there is none */
  from(number: number): number {
    const oldest = this.last - this.capacity + 1;
    if (number < oldest) {
      for (const retained of this.#retained) if (retained >= number && this.slotOf(retained) >= 0) return retained;
    }
    let next = Math.max(number, oldest, 1);
    while (next <= this.last && this.slotOf(next) < 0) next += 1;
    return next;
  }

  /** @param at where its id lies @returns the rumor's slot; -1: it is not here */
  find(bytes: Uint8Array, at: number): number {
    const a = wordAt(bytes, at);
    const b = wordAt(bytes, at + 4);
    const c = wordAt(bytes, at + 8);
    const d = wordAt(bytes, at + 12);
    const ids = this.#ids;
    const table = this.#table;
    for (let bucket = this.#bucketOf(a, b); ; bucket = (bucket + 1) & (table.length - 1)) {
      const slot = table[bucket]! - 1;
      if (slot < 0) return -1;
      const word = slot * WORDS;
      if (ids[word] === a && ids[word + 1] === b && ids[word + 2] === c && ids[word + 3] === d) return slot;
    }
  }

  /** The number of the next rumor. Its slot may still be taken, if there is no more room to grow. */
  next(): number {
    const number = this.last + 1;
    while (this.numbers[number & (this.capacity - 1)] !== 0 && this.capacity < this.#maxCapacity)
      this.#resize(2 * this.capacity, this.#width);
    return number;
  }

  /** All of them are read from disk. @param last numbers up to here were used */
  restored(last: number): void {
    this.last = Math.max(this.last, last);
    const oldest = this.last - this.capacity + 1;
    this.#retained = [];
    for (let at = this.lowest; at < Math.min(oldest, this.lowest + this.capacity); at += 1) {
      const number = this.numbers[at & (this.capacity - 1)]!;
      if (number > 0 && number < oldest) this.#retained.push(number);
    }
    this.#retained.sort((a, b) => a - b);
  }

  /** A copy, as a replay would build it: no rumor waits, refused ones have no reach, and free slots are blank. */
  image(): TableImage {
    const { last, lastRefused, numbers, positions, seconds, sizes, source, reach, hold } = this;
    const live = { numbers, positions, ids: this.#ids, table: this.#table, seconds, sizes, source, reach, hold };
    const copy = Object.fromEntries(Object.entries(live).map(([name, array]) => [name, array.slice()])) as typeof live;
    let lowest = Infinity;
    for (let slot = 0; slot < this.capacity; slot += 1) {
      if (hold[slot] === Hold.waits) copy.hold[slot] = Hold.none;
      if (hold[slot] === Hold.stays) copy.reach[slot] = 0;
      lowest = Math.min(lowest, numbers[slot]! || Infinity);
      if (numbers[slot] !== 0) continue;
      copy.ids.fill(0, slot * WORDS, (slot + 1) * WORDS);
      for (const name of ['positions', 'seconds', 'sizes', 'source', 'reach', 'hold'] as const) copy[name][slot] = 0;
    }
    return { last, lastRefused, lowest, key: this.#key, ...copy };
  }

  /** Makes the image's arrays those of this table, which has to be empty. */
  adopt({ key, ids, table, ...fields }: TableImage): void {
    Object.assign(this, fields);
    [this.#key, this.#ids, this.#table] = [key, ids, table];
    this.#allocate(fields.numbers.length, this.#width);
  }

  /** The rumor in that number's slot stays. The number is skipped. */
  retain(number: number): void {
    const retained = this.numbers[number & (this.capacity - 1)]!;
    // Older ones are known.
    if (retained > (this.#retained.at(-1) ?? 0)) this.#retained.push(retained);
    this.last = number;
  }

  /** How many old rumors are kept. */
  get retainedCount(): number {
    return this.#retained.length;
  }

  /** The number of the oldest rumor that is kept. */
  get oldestRetained(): number | undefined {
    return this.#retained[0];
  }

  /** Adds a rumor, in place of the one in its slot. @returns the slot */
  put(
    number: number,
    bytes: Uint8Array,
    idAt: number,
    reach: number,
    source: number,
    second: number,
    size: number,
  ): number {
    const slot = number & (this.capacity - 1);
    this.drop(slot);
    this.numbers[slot] = number;
    for (let i = 0; i < WORDS; i += 1) this.#ids[slot * WORDS + i] = wordAt(bytes, idAt + 4 * i);
    this.reach[slot] = reach;
    this.hold[slot] = Hold.none;
    this.source[slot] = source;
    this.seconds[slot] = second;
    this.sizes[slot] = size;
    this.#link(slot);
    this.last = Math.max(this.last, number);
    return slot;
  }

  /** The schema refuses the rumor in that slot, so it never leaves this node. */
  refuse(slot: number): void {
    this.hold[slot] = Hold.stays;
    this.lastRefused = Math.max(this.lastRefused, this.numbers[slot]!);
  }

  /** Forgets the rumor in a slot. An empty slot is fine. */
  drop(slot: number): void {
    const number = this.numbers[slot]!;
    if (number === 0) return;
    this.#unlink(slot);
    this.numbers[slot] = 0;
    this.records[slot] = undefined;
    this.unread[slot] = undefined;
    clear(this.#known, slot * this.#width, (slot + 1) * this.#width);
    this.forgetSenders(slot);
    const retained = number > (this.#retained.at(-1) ?? 0) ? -1 : this.#retained.indexOf(number);
    if (retained >= 0) this.#retained.splice(retained, 1);
  }

  /** The first 16 bytes of a rumor's id. */
  idOf(slot: number): Uint8Array {
    return new Uint8Array(this.#ids.buffer, this.#ids.byteOffset + slot * HALF_ID_BYTES, HALF_ID_BYTES);
  }

  /** The reach that the peer knows of, plus 1; 0: it does not have the rumor. */
  toldOf(slot: number, column: number): number {
    return this.#known[slot * this.#width + column]! & NIBBLE;
  }

  /** Whether no news of the rumor is on its way to the peer. */
  isSettled(slot: number, column: number): boolean {
    const known = this.#known[slot * this.#width + column]!;
    return known >> 4 === (known & NIBBLE);
  }

  /** News of the rumor is on its way to the peer. */
  markInFlight(slot: number, column: number, told: number): void {
    const at = slot * this.#width + column;
    this.#known[at] = (this.#known[at]! & 0xf0) | told;
  }

  /** The rumor is on the peer's disk. */
  settle(slot: number, column: number, told: number): void {
    const at = slot * this.#width + column;
    const known = this.#known[at]!;
    const most = Math.min(told, NIBBLE);
    this.#known[at] = (Math.max(most, known >> 4) << 4) | Math.max(most, known & NIBBLE);
  }

  /** News that was on its way to the peer may not have arrived. */
  clearInFlight(slot: number, column: number): void {
    const at = slot * this.#width + column;
    this.#known[at] = (this.#known[at]! & 0xf0) | (this.#known[at]! >> 4);
  }

  /** The peer told us of the rumor. */
  markReceivedFrom(slot: number, column: number): void {
    const bit = slot * this.#width + column;
    this.#receivedFrom[bit >> 3] = this.#receivedFrom[bit >> 3]! | (1 << (bit & 7));
  }

  isReceivedFrom(slot: number, column: number): boolean {
    const bit = slot * this.#width + column;
    return (this.#receivedFrom[bit >> 3]! & (1 << (bit & 7))) !== 0;
  }

  /** Forgets which peers told us of the rumor. */
  forgetSenders(slot: number): void {
    clear(this.#receivedFrom, (slot * this.#width) >> 3, ((slot + 1) * this.#width) >> 3);
  }

  /** Frees the column for another peer. */
  clearColumn(column: number): void {
    for (let at = column; at < this.#known.length; at += this.#width) {
      this.#known[at] = 0;
      this.#receivedFrom[at >> 3] = this.#receivedFrom[at >> 3]! & ~(1 << (at & 7));
    }
  }

  widen(columns: number): void {
    while (columns > this.#width) this.#resize(this.capacity, 2 * this.#width);
  }

  #bucketOf(a: number, b: number): number {
    return (Math.imul(a, this.#key[0]) + Math.imul(b, this.#key[1])) >>> this.#shift;
  }

  #homeOf(slot: number): number {
    return this.#bucketOf(this.#ids[slot * WORDS]!, this.#ids[slot * WORDS + 1]!);
  }

  #link(slot: number): void {
    const table = this.#table;
    let bucket = this.#homeOf(slot);
    while (table[bucket] !== 0) bucket = (bucket + 1) & (table.length - 1);
    table[bucket] = slot + 1;
  }

  /** Frees the place and moves up the entries behind it, so that no search ends too early. */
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

  /** Makes the arrays that no image has. */
  #allocate(capacity: number, width: number): void {
    this.records = new Array<Uint8Array<ArrayBuffer> | undefined>(capacity).fill(undefined);
    this.unread = new Array<Rumor | undefined>(capacity).fill(undefined);
    this.#known = new Uint8Array(capacity * width);
    this.#receivedFrom = new Uint8Array((capacity * width) / 8);
    this.#shift = Math.clz32(capacity);
    this.capacity = capacity;
    this.#width = width;
  }

  #resize(capacity: number, width: number): void {
    const before = { ...this, ids: this.#ids, known: this.#known, brought: this.#receivedFrom, width: this.#width };
    this.numbers = new Float64Array(capacity);
    this.reach = new Uint8Array(capacity);
    this.hold = new Uint8Array(capacity);
    this.source = new Uint16Array(capacity);
    this.seconds = new Uint32Array(capacity);
    this.sizes = new Int32Array(capacity);
    this.positions = new Float64Array(capacity);
    this.#ids = new Int32Array(capacity * WORDS);
    this.#table = new Int32Array(2 * capacity);
    this.#allocate(capacity, width);
    before.numbers.forEach((number, from) => {
      if (number === 0) return;
      const to = number & (capacity - 1);
      this.numbers[to] = number;
      this.reach[to] = before.reach[from]!;
      this.hold[to] = before.hold[from]!;
      this.source[to] = before.source[from]!;
      this.seconds[to] = before.seconds[from]!;
      this.sizes[to] = before.sizes[from]!;
      this.positions[to] = before.positions[from]!;
      this.records[to] = before.records[from];
      this.unread[to] = before.unread[from];
      copy(before.ids, from * WORDS, this.#ids, to * WORDS, WORDS);
      copy(before.known, from * before.width, this.#known, to * width, before.width);
      copy(before.brought, (from * before.width) >> 3, this.#receivedFrom, (to * width) >> 3, before.width >> 3);
      this.#link(to);
    });
  }
}

/** A row is short, and `set` would need a view of it. */
function copy<Row extends Uint8Array | Int32Array>(from: Row, at: number, into: Row, to: number, count: number): void {
  for (let i = 0; i < count; i += 1) into[to + i] = from[at + i]!;
}

/** A row is short, and `fill` takes ten times as long to begin. */
function clear(bytes: Uint8Array, from: number, to: number): void {
  for (let at = from; at < to; at += 1) bytes[at] = 0;
}

/** Little-endian, as in the array of ids. */
function wordAt(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
}
