/**
 * The seen-set: the ids of the rumors that this node has seen, in RAM, for deduplication. The store supplies the time,
 * and rebuilds the set from the seen-log at a start.
 *
 * An id takes 19 bytes, and 8 to 16 in the hash table: 27 in all at a million ids. Sans-I/O.
 */
import type { Seen } from '../../base/agent.ts';
import { ID_BYTES, type RumorId } from '../../base/ids.ts';
import { BUCKET_MS } from '../database/key-layout.ts';
import type { Remembered } from '../store.ts';
import { IdRing, type IdHashKey } from './id-ring.ts';
import { mergeStates, packSeen, tagAt, unpackSeen } from './id-record.ts';

/**
 * The number of the seen-set's time buckets (six-hour periods) in 24 hours (our choice). A full seen-set normally
 * evicts its oldest id. But if even that id is younger than this, the set evicts an id from the peer that sent the most
 * rumors instead, so that one flooding peer cannot push out the recent ids from other peers.
 */
const FAIR_BUCKETS: number = (24 * 60 * 60 * 1000) / BUCKET_MS;
/**
 * A set that is full of recent ids evicts an id from the peer that sent the most, and scans at most this many slots for
 * one. If it finds none, the oldest id is evicted (our choice). A scan of this many slots takes about 10 microseconds.
 */
const MAX_SEARCHED = 1024;

interface Bucket {
  readonly bucket: number;
  /**
   * The seen-set groups rumor ids by the six-hour period in which they arrived. This is the position of the period's
   * first id, counted over all ids that were ever added to the set, including those that have since been removed.
   */
  readonly from: number;
}

interface SeenColumns extends Record<string, Uint8Array | Uint16Array> {
  readonly state: Uint8Array;
  readonly tag: Uint16Array;
}

/**
 * The seen-set in RAM. An id expires with the six-hour bucket of its first arrival, and a duplicate does not refresh
 * it. If the set is full of ids from the last 24 hours, eviction is fair: a new id overwrites an id from the peer that
 * sent the most. The new id inherits the age of the overwritten one, and so expires up to 24 hours early.
 */
export class SeenSet {
  readonly #ring: IdRing<SeenColumns>;
  readonly #maxIds: number;
  /** The time buckets, oldest first. A bucket stays until it expires, even if its ids were evicted earlier. */
  readonly #buckets: Bucket[] = [];
  /**
   * How many rumor ids in the seen-set came from each peer, keyed by a 16-bit hash of the peer's id. When the set is
   * full of recent ids, these counts identify the peer that sent the most, whose ids are evicted first.
   */
  readonly #countBySource: Map<number, number> = new Map();
  /**
   * The 16-bit hash of the peer that sent the most ids in the set, whose ids are evicted first when the set is full and
   * all its ids are less than a day old. The choice may be stale, since it is recomputed only when a quarter of that
   * peer's ids are gone.
   */
  #topSource = 0;
  #topSourceCount = 0;
  /**
   * The position at which the next search for an id to evict starts, in slots after the oldest id in the ring buffer.
   * When the set is full of recent ids, each new id overwrites one from the peer that has sent the most, which this
   * search finds. The position is not reset when a different peer has sent the most: a search from the start would
   * evict the new ids that have just been written to the slots before this position.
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

  /**
   * The number of ids ever appended to the ring buffer that holds the seen-set. Not every new id is appended: when the
   * set is full and all its ids are less than about a day old, a new id normally overwrites, in place, an id received
   * from the peer that sent the most. Such an overwrite is not counted.
   */
  get added(): number {
    return this.#added;
  }

  /**
   * The number of rumor ids that have ever been removed from the oldest end of the seen-set's ring buffer, by expiry or
   * FIFO eviction. It excludes ids that were overwritten in place: when the set is full and all its ids are less than a
   * day old, a new id overwrites one from the peer that sent the most.
   */
  get dropped(): number {
    return this.#added - this.#ring.size;
  }

  /**
   * Returns a rumor's entry in the seen-set, or `undefined` if it has none. The result is frozen, and is shared by all
   * rumors whose entries have equal fields, so that a lookup need not allocate an object.
   */
  get(id: RumorId): Seen | undefined {
    const slot = this.#ring.find(id);
    return slot < 0 ? undefined : unpackSeen(this.#ring.columns.state[slot]!);
  }

  /**
   * Whether the seen-set contains the rumor id of the id record (an encoded seen-set entry) that starts at offset `at`
   * of `bytes`.
   */
  hasRecord(bytes: Uint8Array, at: number): boolean {
    return this.#ring.findBytes(bytes, at) >= 0;
  }

  /**
   * Adds a rumor's id to the seen-set. If the id is already there, its entry keeps the higher of the two hop counts,
   * and stays marked as delivered to the app (`delivered`) or sent to peers (`relayed`) if it was before.
   * @param tag a 16-bit hash of the id of the peer that sent the rumor, so that a full set can evict the ids of the
   *   peer that sent the most. See sender-hash-tags.ts
   * @param bucket the number of the current six-hour period, whose ids expire together. It must not be lower than in
   *   the previous call
   */
  merge(entry: Remembered, tag: number, bucket: number): void {
    const state = packSeen(entry);
    this.#merge(this.#ring.find(entry.id), state, tag, bucket);
  }

  /**
   * Adds the id of an encoded id record (id-record.ts) to the set. If the id is known, the higher hop count wins, and
   * the flags `delivered` and `relayed` are never cleared.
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

  /**
   * The six-hour time bucket in which the oldest id arrived. It need not be the first in the list of buckets, since a
   * bucket stays listed after all its ids were evicted.
   */
  #oldestBucket(): number {
    const { dropped } = this;
    let found = 0;
    for (const { bucket, from } of this.#buckets) {
      if (from > dropped) break;
      found = bucket;
    }
    return found;
  }

  /**
   * Picks the id to evict from a full set: one from the peer that sent the most ids.
   * @returns that id's distance from the oldest id; 0, the oldest id itself, if the bounded scan finds none
   */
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
