/** Merges many Yjs updates into one, in a tree of small batches. */
import type { Yjs } from './apps-copy-of-yjs.ts';

/**
 * The most Yjs updates that are merged in one call (our choice). Merged in batches of this size, 200,000 edits take
 * 1 s, whereas one call for all of them takes minutes.
 */
const MERGED_AT_ONCE = 32;

/** The cost of Yjs's `mergeUpdates` is quadratic in the number of updates, so it gets a few at a time. */
export function mergeChanges({ mergeUpdates }: Yjs, changes: readonly Uint8Array[]): Uint8Array {
  let merged = changes;
  while (merged.length > 1)
    merged = Array.from({ length: Math.ceil(merged.length / MERGED_AT_ONCE) }, (_, i) =>
      mergeUpdates(merged.slice(i * MERGED_AT_ONCE, (i + 1) * MERGED_AT_ONCE)),
    );
  return merged[0]!;
}
