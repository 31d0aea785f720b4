/** Marks the puts of records into a map, under ids from a counter, so that `map-collisions.ts` can part them. */
import type { Key } from '../layer/values.ts';
import { countOf, isCounted, isWithinReach, withCount } from './counted-ids.ts';
import { Hint, type Step, type Tree } from './tree.ts';

/** `existing` data may have gaps in their count. They and `samples` may be a friend's, too. */
export type Source = 'edit' | 'samples' | 'existing';

/** @returns the hints of a step among `steps`. A catalogue's id, which continues no count, has none */
export function countHints(tree: Tree, steps: readonly Step[], source: Source): (step: Step) => string[] {
  const entries = new Set(steps.filter((step) => isCountedEntry(tree, step)));
  if (entries.size === 0) return () => [];
  const slots = new Set(Array.from(entries, ([, address, key]) => `${address} ${key as Key}`));
  return (step) => {
    const [, address, key] = step as readonly [string, string, Key];
    const map = entries.has(step) ? tree.nodes.get(address) : undefined;
    if (map === undefined) return [];
    const isKnown = (id: Key): boolean => slots.has(`${address} ${id}`) || tree.child(map, id) !== undefined;
    if (countOf(key) <= 1) return [Hint.countedDefault];
    if (previousOf(key).some(isKnown)) return [source === 'edit' ? Hint.counted : Hint.countedDefault];
    return source === 'existing' && isWithinReach(key, map.kids?.length ?? 0) ? [Hint.countedDefault] : [];
  };
}

function isCountedEntry({ nodes }: Tree, [verb, address, key, code]: Step): boolean {
  if (verb !== 'put' || nodes.get(address)?.kind === 'list' || !isCounted(key) || !Array.isArray(code)) return false;
  const isOwnId = (part: unknown, at: number): boolean =>
    at % 2 === 1 && part === 'id' && String(code[at + 1]) === String(key);
  return code[0] === 'object' && code.some(isOwnId);
}

/** With and without leading zeros, since 'task-10' does not show which. */
function previousOf(id: Key): Key[] {
  const count = countOf(id) - 1;
  const padded = String(id).replace(/\d+$/, ({ length }) => String(count).padStart(length, '0'));
  return [withCount(id, count), padded];
}
