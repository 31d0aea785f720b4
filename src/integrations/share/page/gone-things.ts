/** Reads from the log's changes what others have taken away, for the status and the notes of the bar. Sans-I/O. */
import type { GoneValue, PastChange } from '../../../extensions/replicas/layer/state-history.ts';
import { isBranch, kindOf, membersOf } from '../../../extensions/replicas/layer/values.ts';

/** The items that make a removal large (our choice). */
const LARGE = 5;

type Patterns = readonly (readonly string[])[];
type Author = PastChange['by'];

export function isUsers({ writers }: GoneValue, { by }: PastChange, me: Author): boolean {
  return me !== undefined && by !== me && writers.includes(me);
}

/** The texts of the user's things that others have removed or overwritten: one for each item, the newest first. */
export function usersThings(changes: readonly PastChange[], me: Author): readonly (string | undefined)[] {
  const things = new Map<string, string | undefined>();
  for (const change of changes.toReversed())
    for (const gone of change.gone.filter((one) => isUsers(one, change, me))) {
      const address = change.item?.address ?? gone.address;
      if (!things.has(address)) things.set(address, gone.text);
    }
  return [...things.values()];
}

/** The latest large removal, unless it is the user's own, or a later change has added as many items. */
export function largeRemoval(
  changes: readonly PastChange[],
  me: Author,
): { readonly change: PastChange; readonly count: number } | undefined {
  const removedBy = ({ gone }: PastChange): GoneValue[] => gone.filter(({ action }) => action === 'removed');
  const countOf = (change: PastChange): number => removedBy(change).reduce((sum, { count }) => sum + count, 0);
  const at = changes.findLastIndex((change) => countOf(change) >= LARGE);
  const change = changes[at];
  if (change === undefined || change.by === me) return undefined;
  const isBack = changes.slice(at + 1).some(({ added }) => added >= removedBy(change).length);
  return isBack ? undefined : { change, count: countOf(change) };
}

/**
 * Whether the data have lost a string or a branch, so that the log is worth reading. It skips unchanged parts.
 * @param typed the paths under `text`, whose strings change with each key
 */
export function hasShrunk(before: unknown, after: unknown, typed: Patterns): boolean {
  const surplus = new Map<string | undefined, number>();
  /** An edit that is being undone may have a cycle. */
  const visited = new Set<unknown>();
  const count = (value: unknown, other: unknown, patterns: Patterns, sign: number): void => {
    const isText = typeof value === 'string';
    if (isText ? patterns.some(({ length }) => length === 0) : !isBranch(kindOf(value))) return;
    if (visited.has(value)) return;
    if (!isText) visited.add(value);
    const token = isText ? value : undefined;
    surplus.set(token, (surplus.get(token) ?? 0) + sign);
    const others = new Map(membersOf(other));
    const unchanged = new Set([...others.values()].filter((one) => isBranch(kindOf(one))));
    for (const [key, member] of membersOf(value)) {
      const rest = patterns.filter(([next]) => next === '*' || next === String(key)).map((one) => one.slice(1));
      if (!unchanged.has(member)) count(member, Array.isArray(value) ? undefined : others.get(key), rest, sign);
    }
  };
  count(before, after, typed, -1);
  visited.clear();
  count(after, before, typed, 1);
  return [...surplus.values()].some((balance) => balance < 0);
}
