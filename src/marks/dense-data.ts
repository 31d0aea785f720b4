/**
 * Dense data take far more heap than bytes: a list of 65,000 empty byte strings takes 65 kB encoded, and 13 MB decoded.
 * Queues and histories count bytes, so they hold such data encoded. The values that were read last stay decoded, in one
 * bounded cache for the whole process.
 */
import { decodedHeapBytes, MOST_HEAP_PER_BYTE } from './payload-cbor-decoder.ts';

/**
 * Data are dense if they take more heap than this, beyond their content (our choice: a history or a queue that is full
 * of other data takes about 50 MB more than its bytes).
 */
const SPARSE_HEAP = { bytes: 2_048, perByte: 2 } as const;
/** The most heap of the cached values, unless there is only one (our choice: a quarter of a small server's heap). */
const MAX_CACHED_BYTES: number = 64 * 1024 * 1024;

/** It does not refer to its owner, so the cache keeps no closed node alive. */
interface Cached<T> {
  readonly heapBytes: number;
  held: { readonly value: T } | undefined;
}

/** The least recently read comes first. */
const cache = new Set<Cached<unknown>>();
let cachedBytes = 0;

export class DenseData<T = unknown> {
  readonly #decode: () => T;
  readonly #cached: Cached<T>;

  /** @param decode must not close over decoded data */
  constructor(heapBytes: number, decode: () => T) {
    this.#decode = decode;
    this.#cached = { heapBytes, held: undefined };
  }

  /** The same object at each read, for as long as it stays in the cache. */
  get value(): T {
    const { held, heapBytes } = this.#cached;
    if (held === undefined) makeRoom(heapBytes);
    const value = held === undefined ? this.#decode() : held.value;
    this.keep(value);
    return value;
  }

  /** Caches a value that the caller has decoded already. */
  keep(value: T): this {
    const cached = this.#cached;
    if (cache.delete(cached)) cachedBytes -= cached.heapBytes;
    makeRoom(cached.heapBytes);
    cached.held = { value };
    cache.add(cached);
    cachedBytes += cached.heapBytes;
    return this;
  }

  /** @param change a pure function whose output is about as large as its input, such as a schema */
  map<U>(change: (value: T) => U): DenseData<U> {
    return new DenseData(this.#cached.heapBytes, () => change(this.value));
  }
}

/** One message of a group can take 115 MB, so the cache gives way before a decoding, and not after it. */
function makeRoom(heapBytes: number): void {
  if (cachedBytes + heapBytes <= MAX_CACHED_BYTES) return;
  for (const oldest of cache) {
    cache.delete(oldest);
    cachedBytes -= oldest.heapBytes;
    oldest.held = undefined;
    if (cachedBytes + heapBytes <= MAX_CACHED_BYTES) return;
  }
}

/** Call it right before `bytes` are decoded. @returns the `heapBefore` of {@link denseDataOf} */
export function beforeDecoding(bytes: Uint8Array): number {
  makeRoom(MOST_HEAP_PER_BYTE * bytes.length);
  return decodedHeapBytes();
}

/**
 * Call it right after `bytes` were decoded.
 * @param heapBefore from {@link beforeDecoding}
 * @param decoderOf runs only for dense data. Its result must not depend on bytes that are overwritten later
 * @returns `undefined` unless the data are dense
 */
export function denseDataOf(
  bytes: Uint8Array,
  heapBefore: number,
  decoderOf: (bytes: Uint8Array) => () => unknown,
): DenseData | undefined {
  const heapBytes = decodedHeapBytes() - heapBefore;
  const isDense = heapBytes > SPARSE_HEAP.bytes + SPARSE_HEAP.perByte * bytes.length;
  return isDense ? new DenseData(heapBytes + bytes.length, decoderOf(bytes)) : undefined;
}

/** Turns the field `data` into an accessor that decodes on demand. An assignment makes it a plain field again. */
export function withDenseData<Holder extends { readonly data: unknown }>(
  holder: Holder,
  dense: DenseData | undefined,
): Holder {
  if (dense === undefined) return holder;
  return Object.defineProperty(holder, 'data', {
    get: () => dense.value,
    set: (value: unknown) => void Object.defineProperty(holder, 'data', { value, writable: true }),
  });
}
