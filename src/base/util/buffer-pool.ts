/**
 * Large buffers that are used again. Memory outside V8's heap makes it collect all garbage, again and again: of a node
 * that sent messages of 16 KiB, that took half of the CPU.
 *
 * Each user of a buffer gives it back once. One that never does leaves it to the garbage collection.
 */

interface Pool {
  readonly bytes: number;
  /** Our choice: one process keeps 8 MiB at most. */
  readonly most: number;
  readonly spare: ArrayBuffer[];
}

/**
 * For a message of 16 KiB; a sealed frame, of which the largest rumor needs 17; a part of a log; the largest rumor.
 * Each with the heads around it.
 */
const POOLS: readonly Pool[] = [
  { bytes: 20 * 1024, most: 16, spare: [] },
  { bytes: 64 * 1024, most: 36, spare: [] },
  { bytes: 256 * 1024, most: 8, spare: [] },
  { bytes: 1024 * 1024 + 8 * 1024, most: 3, spare: [] },
];
/** Buffers up to this size are not pooled, because they are cheap. */
export const MAX_UNPOOLED_BYTES: number = 8 * 1024;
/** How many use each buffer that is lent. */
const refCounts = new WeakMap<ArrayBufferLike, { count: number }>();

/** Tests fill returned buffers with rubbish here, so that whoever still reads one notices. */
export const lending: { returned: (buffer: ArrayBuffer) => void } = { returned: () => undefined };

/** @returns at least that many bytes, of any content, for one user */
export function lend(leastBytes: number): ArrayBuffer {
  const pool = leastBytes <= MAX_UNPOOLED_BYTES ? undefined : POOLS.find(({ bytes }) => bytes >= leastBytes);
  const buffer = pool?.spare.pop() ?? new ArrayBuffer(pool?.bytes ?? leastBytes);
  refCounts.set(buffer, { count: 1 });
  return buffer;
}

/** One more uses a buffer that is lent. */
export function share(buffer: ArrayBuffer): void {
  refCounts.get(buffer)!.count += 1;
}

/** Does nothing for a buffer that is not lent. */
export function giveBack(buffer: ArrayBufferLike): void {
  const use = refCounts.get(buffer);
  if (use === undefined || (use.count -= 1) > 0) return;
  refCounts.delete(buffer);
  lending.returned(buffer as ArrayBuffer);
  const pool = POOLS.find(({ bytes }) => bytes === buffer.byteLength);
  if (pool !== undefined && pool.spare.length < pool.most) pool.spare.push(buffer as ArrayBuffer);
}
