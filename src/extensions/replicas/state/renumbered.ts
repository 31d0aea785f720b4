/** Pairs the items of a list that its app has numbered anew. By their ids, each would overwrite its neighbour. */
import { membersOf, type Key } from '../layer/values.ts';
import { isSame } from './comparison.ts';
import { isCounted } from './counted-ids.ts';
import { ID_FIELDS, identityOf } from './identity-of.ts';
import { addTo, identityOfNode, labelOf, pairsOf, type Middle } from './matching.ts';
import { valueOf, type TreeNode } from './tree-node.ts';

type Pairs = (TreeNode | undefined)[];

/**
 * As `pairsOf`, but first pairs the changed items that differ at most in an id from a counter, and have no equal.
 * @param items the whole list. An id that it holds twice names no item, so neither holder is paired in this way
 */
export function pairsByContent(middle: Middle, items: readonly unknown[]): Pairs {
  const byId = pairsOf('list', middle);
  const isOnePair = middle.olds.length === 1 && middle.members.length === 1 && byId[0] !== undefined;
  if (isOnePair || !middle.olds.some((old) => isCounted(identityOfNode(old)))) return byId;
  const unchanged = middle.members.map(([, item], at) => (byId[at] && isSame(byId[at], item) ? byId[at] : undefined));
  const changed = without(middle, unchanged);
  const isOneEdit = changed.olds.length === 1 && changed.members.length === 1 && !byId.includes(undefined);
  if (isOneEdit || changed.olds.length === 0 || changed.members.length === 0) return byId;
  const found = filled(unchanged, renumberedIn(changed, items));
  return filled(found, pairsOf('list', without(middle, found)));
}

export function isRenumbered(old: TreeNode, item: unknown): boolean {
  const content = old.parent?.kind === 'list' ? contentOf(item) : undefined;
  return content !== undefined && content === contentOf(valueOf(old));
}

function renumberedIn({ olds, members }: Middle, items: readonly unknown[]): Pairs {
  const before = groupsOf(olds, (old) => contentOf(valueOf(old)));
  const contents = members.map(([, item]) => contentOf(item));
  const now = groupsOf(contents, (content) => content);
  const byId = groupsOf(contents.some((content) => before.has(content)) ? items : [], identityOf);
  return members.map(([, item], at) => {
    const groups = [before.get(contents[at]), now.get(contents[at]), byId.get(identityOf(item))];
    return groups.every((group) => group?.length === 1) ? before.get(contents[at])?.[0] : undefined;
  });
}

function without(middle: Middle, pairs: Pairs): Middle {
  const paired = new Set(pairs);
  return {
    ...middle,
    olds: middle.olds.filter((old) => !paired.has(old)),
    members: middle.members.filter((_, at) => pairs[at] === undefined),
  };
}

function filled(pairs: Pairs, gaps: Pairs): Pairs {
  const rest = gaps.values();
  return pairs.map((old) => old ?? rest.next().value);
}

/** Items without a text, such as `{ id, count }`, differ mainly in their ids. */
function contentOf(item: unknown): string | undefined {
  if (!isCounted(identityOf(item))) return undefined;
  const fields = membersOf(item).filter(([key, field]) => !(ID_FIELDS.includes(key) && isCounted(field)));
  return fields.some(([, field]) => typeof field === 'string' && field !== '') ? labelOf(fields) : undefined;
}

function groupsOf<T>(all: readonly T[], keyOf: (one: T) => Key | undefined): Map<Key | undefined, T[]> {
  const groups = new Map<Key | undefined, T[]>();
  for (const one of all) addTo(groups, keyOf(one), one);
  groups.delete(undefined);
  return groups;
}
