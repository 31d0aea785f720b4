/** FIFO eviction for a Map or a Set. Sans-I/O. */

/**
 * Drops the oldest entries until `max` are left. Setting an existing key does not refresh its age; delete it first for
 * LRU behaviour.
 */
export function keepNewest<Key>(
  entries: { readonly size: number; keys(): Iterable<Key>; delete(key: Key): boolean },
  max: number,
): void {
  if (entries.size <= max) return;
  for (const oldest of entries.keys()) {
    entries.delete(oldest);
    if (entries.size <= max) return;
  }
}
