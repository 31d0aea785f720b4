import type { Yjs } from './yjs-instance.ts';

/** Our choice: 200,000 edits at once take 1 s, and not minutes. */
const MERGED_AT_ONCE = 32;

/** Makes one change of many. Yjs compares all with all, so it gets a few at a time. */
export function mergeChanges({ mergeUpdates }: Yjs, changes: readonly Uint8Array[]): Uint8Array {
  let merged = changes;
  while (merged.length > 1)
    merged = Array.from({ length: Math.ceil(merged.length / MERGED_AT_ONCE) }, (_, i) =>
      mergeUpdates(merged.slice(i * MERGED_AT_ONCE, (i + 1) * MERGED_AT_ONCE)),
    );
  return merged[0]!;
}
