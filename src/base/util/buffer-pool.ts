/**
 * A reference-counted pool of large buffers. Allocations outside V8's heap trigger repeated full garbage collections,
 * which took half of the CPU on a node that sent messages of 16 KiB.
 *
 * Each holder of a buffer gives it back once. A buffer that is never given back is left to the garbage collector.
 */

interface Pool {
  readonly bytes: number;
  /** The maximum number of spare buffers. Our choice: all pools together retain about 8 MiB at most. */
  readonly most: number;
  readonly spare: ArrayBuffer[];
}

/**
 * The size classes, each with space for headers: a message of 16 KiB; an encrypted frame, of which the largest rumor
 * needs 17; a part of a rumor log; the largest rumor.
 */
const POOLS: readonly Pool[] = [
  { bytes: 20 * 1024, most: 16, spare: [] },
  { bytes: 64 * 1024, most: 36, spare: [] },
  { bytes: 256 * 1024, most: 8, spare: [] },
  { bytes: 1024 * 1024 + 8 * 1024, most: 3, spare: [] },
];
/** Buffers up to this size are not pooled, because allocating them is cheap. */
export const MAX_UNPOOLED_BYTES: number = 8 * 1024;
/** The reference count of each lent buffer. */
const refCounts = new WeakMap<ArrayBufferLike, { count: number }>();

/** A test hook. Tests overwrite returned buffers with garbage, to expose any use after release. */
export const lending: { returned: (buffer: ArrayBuffer) => void } = { returned: () => undefined };

/** Lends an uninitialised buffer of at least `leastBytes`, with a reference count of 1. */
export function lend(leastBytes: number): ArrayBuffer {
  const pool = leastBytes <= MAX_UNPOOLED_BYTES ? undefined : POOLS.find(({ bytes }) => bytes >= leastBytes);
  const buffer = pool?.spare.pop() ?? new ArrayBuffer(pool?.bytes ?? leastBytes);
  refCounts.set(buffer, { count: 1 });
  return buffer;
}

/** Increments the reference count of a lent buffer. */
export function share(buffer: ArrayBuffer): void {
  refCounts.get(buffer)!.count += 1;
}

/** Decrements the reference count, and recycles the buffer at 0. Does nothing for a buffer that is not lent. */
export function giveBack(buffer: ArrayBufferLike): void {
  const use = refCounts.get(buffer);
  if (use === undefined || (use.count -= 1) > 0) return;
  refCounts.delete(buffer);
  lending.returned(buffer as ArrayBuffer);
  const pool = POOLS.find(({ bytes }) => bytes === buffer.byteLength);
  if (pool !== undefined && pool.spare.length < pool.most) pool.spare.push(buffer as ArrayBuffer);
}
