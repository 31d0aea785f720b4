/**
 * A reference-counted pool of large buffers. Allocations outside V8's heap trigger repeated full garbage collections,
 * which took half of the CPU on a node that sent messages of 16 KiB.
 *
 * Each holder of a buffer gives it back once. A buffer that is never given back is left to the garbage collector.
 */

interface Pool {
  readonly bytes: number;
  /**
   * The most free buffers of this size that are retained for reuse (our choice). The numbers are set so that the free
   * buffers of all sizes total about 8 MiB at most.
   */
  readonly most: number;
  readonly spare: ArrayBuffer[];
}

/**
 * The sizes of pooled buffers, each with space for headers:
 * - 20 KiB for a message of 16 KiB.
 * - 64 KiB for an encrypted frame. The largest rumor takes 17 such frames.
 * - 256 KiB for a block of a topic's rumor log.
 * - 1 MiB for the largest rumor.
 */
const POOLS: readonly Pool[] = [
  { bytes: 20 * 1024, most: 16, spare: [] },
  { bytes: 64 * 1024, most: 36, spare: [] },
  { bytes: 256 * 1024, most: 8, spare: [] },
  { bytes: 1024 * 1024 + 8 * 1024, most: 3, spare: [] },
];
/** Buffers up to this size are not pooled, because allocating them is cheap. */
export const MAX_UNPOOLED_BYTES: number = 8 * 1024;
/**
 * The reference count of each buffer that the pool has handed out. A buffer can be reused once its count falls to 0.
 */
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

/**
 * Increments the reference count of a buffer from the buffer pool. Each call must be matched by one more call to
 * {@link giveBack}, which decrements the count, before the buffer can be reused.
 */
export function share(buffer: ArrayBuffer): void {
  refCounts.get(buffer)!.count += 1;
}

/**
 * Releases one reference to a buffer from the pool, and recycles the buffer when its reference count reaches 0. Does
 * nothing for a buffer that did not come from the pool, or that has already been returned to it.
 */
export function giveBack(buffer: ArrayBufferLike): void {
  const use = refCounts.get(buffer);
  if (use === undefined || (use.count -= 1) > 0) return;
  refCounts.delete(buffer);
  lending.returned(buffer as ArrayBuffer);
  const pool = POOLS.find(({ bytes }) => bytes === buffer.byteLength);
  if (pool !== undefined && pool.spare.length < pool.most) pool.spare.push(buffer as ArrayBuffer);
}
