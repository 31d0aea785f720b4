/** Builds a store's next value, with structural sharing: unchanged objects and function fields stay the store's own. */
import { build, isKey, isShared, kindOf, membersOf, type Member } from '../layer/values.ts';
import { isSame } from './comparison.ts';
import { identityOf } from './identity-of.ts';
import { middleOf, pairEdited, pairsOf } from './matching.ts';
import { pathOf, Rank, valueOf, type TreeNode } from './tree-node.ts';
import { MAX_CHANGE_WORK } from './tree.ts';

interface Notices {
  /** A new item shares its id with another item of its list. */
  duplicate(path: string, id: unknown): void;
  /** A typed string replaces `old`. */
  replacing(node: TreeNode, old: string): void;
}

export function present(node: TreeNode, old: unknown, notices: Notices): unknown {
  if (node.kids === undefined || node.kind !== kindOf(old)) return presentWhole(node, old, notices);
  // Such a list is a refused edit, and too long to match.
  if (Array.isArray(old) && 2 * (old.length - node.kids.length) > MAX_CHANGE_WORK) return valueOf(node);
  const middle = middleOf(node, old);
  const { head, tail, olds, members } = middle;
  if (olds.length + members.length === 0) return old;
  const pairs = pairsOf(node.kind, middle);
  if (node.kind === 'list') pairEdited(middle, pairs);
  const held = new Map(pairs.map((kid, at) => [kid, members[at]![1]]));
  // A logged default item succeeds this device's own, which had another random id, and takes over its local fields.
  const vacated = node.kind === 'list' ? members.filter((_, at) => pairs[at] === undefined) : [];
  const successors = olds.filter((kid) => kid.rank === Rank.default && !held.has(kid)).slice(0, vacated.length);
  for (const [at, kid] of successors.entries()) held.set(kid, vacated[at]![1]);
  const changed = olds.map((kid): Member => [kid.key, present(kid, held.get(kid), notices)]);
  const around = <T>(all: readonly T[], inner: readonly T[]): T[] =>
    ([] as T[]).concat(all.slice(0, head), inner, all.slice(all.length - tail));
  if (!Array.isArray(old)) {
    if (node.kind !== 'object') return build(node.kind, around(membersOf(old), changed));
    const fields = Object.keys(old as object).map((key): Member => [key, (old as Record<string, unknown>)[key]]);
    const shared = fields.filter(([, one]) => isShared(one));
    return build(node.kind, [...around(shared, changed), ...fields.filter(([, one]) => typeof one === 'function')]);
  }
  const items = around(old, build('list', changed) as unknown[]);
  const newIds = new Set(changed.flatMap(([, item], at) => (held.has(olds[at]) ? [] : (identityOf(item) ?? []))));
  const seen = new Set<unknown>();
  for (const item of newIds.size > 0 ? items : []) {
    // Most items have an `id`, and reading it takes far less than finding their kind.
    const field = (item as { readonly id?: unknown } | null | undefined)?.id;
    if (isKey(field) && !newIds.has(field)) continue;
    const id = identityOf(item);
    if (!isKey(id) || !newIds.has(id)) continue;
    if (seen.has(id)) notices.duplicate(pathOf(node).join('.'), id);
    seen.add(id);
  }
  return items;
}

export function shallowCopy(branch: unknown): unknown {
  return kindOf(branch) === 'object' ? { ...(branch as object) } : build(kindOf(branch), membersOf(branch));
}

function presentWhole(node: TreeNode, old: unknown, notices: Notices): unknown {
  if (isSame(node, old)) return old;
  if (node.ids !== undefined && typeof old === 'string') notices.replacing(node, old);
  return valueOf(node);
}
