/** Bounds a Map or a Set by age. Pure. */

/**
 * Drops the oldest entries until `max` are left. Setting an existing key does not make it younger; deleting it first
 * does.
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
