/** The immutable segments of a call log: their heads and a hash index of their ids in RAM, and their calls on disk. */
import { forget, save, type Bowl, type Effect } from '../../../base/agent.ts';
import { HALF_ID_BYTES, writeHex } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { SEGMENTS_PATH } from '../../../marks/reserved-paths.ts';
import { rumorId } from '../../../marks/rumor-format.ts';
import type { Call } from './call-codec.ts';
import { digestOf, fromStored, headOf, toStored, type Head, type LoggedCall, type StoredCall } from './stored-calls.ts';

export const HEADS_PATH = '/object/head/';
/** The most calls in a segment. Part of the data format. */
export const SEGMENT_CALLS = 256;
/** Decoded segments in RAM (our choice): enough for the calls since the newest saved checkpoint. */
const MAX_DECODED = 8;

export class Segment {
  /** A serial number and a digest of the ids, so a restored backup overwrites no other segment. */
  readonly name: string;
  readonly head: Head;
  #version: string | undefined;

  constructor(name: string, head: Head) {
    this.name = name;
    this.head = head;
  }

  static of(serial: number, logged: readonly LoggedCall[]): Segment {
    const head = headOf(logged);
    return new Segment(`${serial}-${digestOf(head.ids)}`, head);
  }

  get length(): number {
    return this.head.hops.length;
  }

  /** Changes with the calls and with their hops. */
  get version(): string {
    return (this.#version ??= this.name + digestOf(this.head.hops));
  }

  save(logged: readonly LoggedCall[]): readonly Effect[] {
    const calls = logged.map(({ call }) => toStored(call));
    return [save(SEGMENTS_PATH + this.name, calls), this.saveHead()];
  }

  saveHead(): Effect {
    return save(HEADS_PATH + this.name, this.head);
  }

  forget(): readonly Effect[] {
    return [forget(SEGMENTS_PATH + this.name), forget(HEADS_PATH + this.name)];
  }
}

/** A call's segment, by its index in {@link Segments.all}, and its index there. */
export type Place = readonly [segment: number, at: number];

const sought = new Uint8Array(HALF_ID_BYTES);

export class Segments {
  readonly #saved: Bowl['saved'];
  readonly #agent: string;
  readonly #maxDecoded: number;
  readonly #decoded = new Map<string, readonly Call[]>();
  /** A secret multiplier, so that a peer cannot make ids that share a bucket. */
  readonly #key: number;
  #all: Segment[] = [];
  /** Open addressing, at most half full. A bucket has 0, or `segment * SEGMENT_CALLS + at + 1`. */
  #buckets = new Uint32Array(2);
  #size = 0;

  constructor({ saved, agent, random }: Bowl, keepsDecoded: boolean) {
    this.#saved = saved;
    this.#agent = agent;
    this.#maxDecoded = keepsDecoded ? Infinity : MAX_DECODED;
    this.#key = random.below(2 ** 32) | 1;
  }

  /** In the order of packing. */
  get all(): readonly Segment[] {
    return this.#all;
  }

  /** The number of calls. */
  get size(): number {
    return this.#size;
  }

  /** @param id at least the first half */
  find(id: string): Place | undefined {
    if (this.#size === 0) return undefined;
    writeHex(id, sought, 0, HALF_ID_BYTES);
    const entry = this.#buckets[this.#bucketOf(sought, 0)]! - 1;
    return entry < 0 ? undefined : [Math.floor(entry / SEGMENT_CALLS), entry % SEGMENT_CALLS];
  }

  overlaps({ ids }: Head): boolean {
    for (let at = 0; at < ids.length; at += HALF_ID_BYTES)
      if (this.#buckets[this.#bucketOf(ids, at)] !== 0) return true;
    return false;
  }

  /** @throws HearsayError if the store cannot be read */
  read(name: string): readonly Call[] {
    const known = this.#decoded.get(name);
    if (known !== undefined) return known;
    const stored = this.#saved.get(SEGMENTS_PATH + name) as readonly StoredCall[];
    const calls = stored.map((one) => fromStored(one, rumorId(this.#agent, one[0], one[1])));
    this.#cache(name, calls);
    return calls;
  }

  add(segment: Segment, calls?: readonly Call[]): void {
    this.#all.push(segment);
    this.#size += segment.length;
    if (calls !== undefined) this.#cache(segment.name, calls);
    if (2 * this.#size > this.#buckets.length) this.#reindex();
    else this.#index(this.#all.length - 1);
  }

  /** Replaces a segment by one with the same calls. */
  replace(index: number, segment: Segment): void {
    this.#all[index] = segment;
  }

  /** Replaces each key by its value, or removes it. */
  rewrite(changes: ReadonlyMap<Segment, Segment | undefined>): void {
    for (const { name } of changes.keys()) this.#decoded.delete(name);
    this.#all = this.#all.flatMap((segment) => (changes.has(segment) ? (changes.get(segment) ?? []) : segment));
    this.#size = this.#all.reduce((sum, { length }) => sum + length, 0);
    this.#reindex();
  }

  #cache(name: string, calls: readonly Call[]): void {
    this.#decoded.set(name, calls);
    keepNewest(this.#decoded, this.#maxDecoded);
  }

  #reindex(): void {
    this.#buckets = new Uint32Array(2 ** (33 - Math.clz32(this.#size)));
    for (const index of this.#all.keys()) this.#index(index);
  }

  #index(index: number): void {
    const { head, length } = this.#all[index]!;
    for (let at = 0; at < length; at += 1)
      this.#buckets[this.#bucketOf(head.ids, at * HALF_ID_BYTES)] = index * SEGMENT_CALLS + at + 1;
  }

  /** The bucket that has an id, or else the free one for it. */
  #bucketOf(bytes: Uint8Array, from: number): number {
    const mask = this.#buckets.length - 1;
    const word = bytes[from]! | (bytes[from + 1]! << 8) | (bytes[from + 2]! << 16) | (bytes[from + 3]! << 24);
    for (let bucket = Math.imul(word, this.#key) >>> Math.clz32(mask); ; bucket = (bucket + 1) & mask) {
      const entry = this.#buckets[bucket]! - 1;
      if (entry < 0) return bucket;
      const { ids } = this.#all[Math.floor(entry / SEGMENT_CALLS)]!.head;
      const start = (entry % SEGMENT_CALLS) * HALF_ID_BYTES;
      let same = 0;
      while (same < HALF_ID_BYTES && ids[start + same] === bytes[from + same]) same += 1;
      if (same === HALF_ID_BYTES) return bucket;
    }
  }
}
