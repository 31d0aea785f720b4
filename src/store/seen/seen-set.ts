/**
 * The seen-set: the ids of the rumors that this node has seen, in RAM, for deduplication. The store supplies the time,
 * and rebuilds the set from the seen-log at a start.
 *
 * An id takes 19 bytes, and 8 to 16 in the hash table: 27 in all at a million ids. Sans-I/O.
 */
import type { Seen } from '../../base/agent.ts';
import { ID_BYTES, type RumorId } from '../../base/ids.ts';
import { BUCKET_MS } from '../database/key-layout.ts';
import { IdRing, type IdHashKey } from './id-ring.ts';
import { mergeStates, tagAt, unpackSeen } from './id-record.ts';

/**
 * Fair eviction applies while a full set has no id older than this: the peer that sent the most ids loses one first.
 * Our choice: 24 hours.
 */
const FAIR_BUCKETS: number = (24 * 60 * 60 * 1000) / BUCKET_MS;
/** The most slots scanned for an id of the top source, before the oldest goes (our choice: about 10 µs). */
const MAX_SEARCHED = 1024;

interface Bucket {
  readonly bucket: number;
  /** The value of `added` just before the bucket's first id. */
  readonly from: number;
}

interface SeenColumns extends Record<string, Uint8Array | Uint16Array> {
  readonly state: Uint8Array;
  readonly tag: Uint16Array;
}

/**
 * The seen-set in RAM. An id expires with the six-hour bucket of its first arrival, which no duplicate refreshes. An id
 * that replaces a flooder's inherits its age, and so expires up to 24 hours early.
 */
export class SeenSet {
  readonly #ring: IdRing<SeenColumns>;
  readonly #maxIds: number;
  /** The time buckets, oldest first. A bucket stays until it expires, even if its ids were evicted earlier. */
  readonly #buckets: Bucket[] = [];
  /** How many ids in the set came from each peer, by the peer's 16-bit hash. */
  readonly #countBySource: Map<number, number> = new Map();
  /** The tag of the source with the most ids, approximately. Recomputed when that source has lost a quarter of them. */
  #topSource = 0;
  #topSourceCount = 0;
  /**
   * The cursor of the scan for an id of the top source, counted from the oldest id. It is not reset when the top source
   * changes, since the slots that it has passed were just given to new ids.
   */
  #searchFrom = 0;
  #added = 0;

  /**
   * @param maxIds from 1 to 2^27. In a full set, each new id replaces another.
   * @param expected the number of ids to preallocate for
   */
  constructor(maxIds: number, key: IdHashKey, expected = 0) {
    this.#maxIds = maxIds;
    this.#ring = new IdRing(
      maxIds,
      key,
      (capacity) => ({ state: new Uint8Array(capacity), tag: new Uint16Array(capacity) }),
      expected,
    );
  }

  /** The number of ids in the set. */
  get size(): number {
    return this.#ring.size;
  }

  /** The number of ids ever appended to the ring. Ids that replaced another do not count. */
  get added(): number {
    return this.#added;
  }

  /** The number of appended slots that have been evicted. Slots are evicted in the order of their addition. */
  get dropped(): number {
    return this.#added - this.#ring.size;
  }

  /** Looks an id up without allocating: equal states are the same object. */
  get(id: RumorId): Seen | undefined {
    const slot = this.#ring.find(id);
    return slot < 0 ? undefined : unpackSeen(this.#ring.columns.state[slot]!);
  }

  /** Whether the id of a packed record (id-record.ts) is in the set. */
  hasRecord(bytes: Uint8Array, at: number): boolean {
    return this.#ring.findBytes(bytes, at) >= 0;
  }

  /**
   * Adds the id of a packed record (id-record.ts). If it is known, the higher hop count wins, and flags stay set.
   * @param bucket the current time bucket, never below that of the previous call
   */
  mergeRecord(bytes: Uint8Array, at: number, bucket: number): void {
    this.#merge(this.#ring.findBytes(bytes, at), bytes[at + ID_BYTES]!, tagAt(bytes, at), bucket);
  }

  /** Evicts the ids that first arrived before the six-hour time bucket `bucket`. */
  expireBefore(bucket: number): void {
    for (let oldest = this.#buckets[0]; oldest !== undefined && oldest.bucket < bucket; oldest = this.#buckets[0]) {
      const end = this.#buckets[1]?.from ?? this.#added;
      while (this.dropped < end) this.#dropOldest();
      this.#buckets.shift();
    }
  }

  #merge(slot: number, state: number, tag: number, bucket: number): void {
    if (slot < 0) this.#add(state, tag, bucket);
    else this.#raise(slot, state);
  }

  #raise(slot: number, state: number): void {
    const states = this.#ring.columns.state;
    states[slot] = mergeStates(states[slot]!, state);
  }

  #add(state: number, tag: number, bucket: number): void {
    if (this.#buckets.at(-1)?.bucket !== bucket) this.#buckets.push({ bucket, from: this.#added });
    this.#count(tag);
    const full = this.#ring.size === this.#maxIds;
    const theirs = full && bucket - this.#oldestBucket() < FAIR_BUCKETS ? this.#oldestOfTopSource() : 0;
    if (theirs > 0) return this.#replace(this.#ring.slotAt(theirs), state, tag);
    if (full) this.#dropOldest();
    this.#set(this.#ring.add(), state, tag);
    this.#added += 1;
  }

  #replace(slot: number, state: number, tag: number): void {
    this.#uncount(this.#ring.columns.tag[slot]!);
    this.#ring.replace(slot);
    this.#set(slot, state, tag);
    this.#searchFrom += 1;
  }

  #set(slot: number, state: number, tag: number): void {
    const { columns } = this.#ring;
    columns.state[slot] = state;
    columns.tag[slot] = tag;
  }

  #count(tag: number): void {
    const count = this.#countOf(tag) + 1;
    this.#countBySource.set(tag, count);
    if (count > this.#countOf(this.#topSource)) this.#setTopSource(tag);
    else if (this.#countOf(this.#topSource) < this.#topSourceCount * 0.75) this.#recount();
  }

  #uncount(tag: number): void {
    const left = this.#countOf(tag) - 1;
    if (left > 0) this.#countBySource.set(tag, left);
    else this.#countBySource.delete(tag);
  }

  #countOf(tag: number): number {
    return this.#countBySource.get(tag) ?? 0;
  }

  #recount(): void {
    let most = this.#topSource;
    for (const [tag, count] of this.#countBySource) if (count > this.#countOf(most)) most = tag;
    this.#setTopSource(most);
  }

  #setTopSource(tag: number): void {
    this.#topSourceCount = this.#countOf(tag);
    this.#topSource = tag;
  }

  /** The bucket of the oldest id: the last one that begins at or before it, since empty buckets stay in the list. */
  #oldestBucket(): number {
    const { dropped } = this;
    let found = 0;
    for (const { bucket, from } of this.#buckets) {
      if (from > dropped) break;
      found = bucket;
    }
    return found;
  }

  /** Finds an id of the top source. @returns its distance from the oldest id, or 0 if none is found */
  #oldestOfTopSource(): number {
    const { tag } = this.#ring.columns;
    for (let looked = 0; looked < MAX_SEARCHED; looked += 1) {
      if (this.#searchFrom >= this.#ring.size) this.#searchFrom = 0;
      if (tag[this.#ring.slotAt(this.#searchFrom)] === this.#topSource) return this.#searchFrom;
      this.#searchFrom += 1;
    }
    return 0;
  }

  #dropOldest(): void {
    this.#uncount(this.#ring.columns.tag[this.#ring.oldest]!);
    this.#searchFrom = Math.max(this.#searchFrom - 1, 0);
    this.#ring.dropOldest();
  }
}
