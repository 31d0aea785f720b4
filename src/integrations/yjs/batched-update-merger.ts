/** Merges many Yjs updates into one, in a tree of small batches. */
import type { Yjs } from './imported-yjs.ts';

/** Updates per batch (our choice: 200,000 edits then merge in 1 s instead of minutes). */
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
