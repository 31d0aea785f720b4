/** Pairs the items of a list that its app has numbered anew. By their ids, each would overwrite its neighbour. */
import { membersOf, type Key } from '../layer/values.ts';
import { isCounted } from './counted-ids.ts';
import { ID_FIELDS, identityOf } from './identity-of.ts';
import { addTo, labelOf, pairsOf, type Middle } from './matching.ts';
import { valueOf, type TreeNode } from './tree-node.ts';

/**
 * As `pairsOf`, but first pairs the items that differ at most in an id from a counter, and have no equal.
 * @param items the whole list. An id that it holds twice names no item, so neither holder is paired in this way
 */
export function pairsByContent(middle: Middle, items: readonly unknown[]): (TreeNode | undefined)[] {
  const olds = groupsOf(middle.olds, (old) => contentOf(valueOf(old)));
  const news = groupsOf(middle.members, ([, item]) => contentOf(item));
  const byId = groupsOf(olds.size > 0 ? items : [], identityOf);
  const found = middle.members.map(([, item]) => {
    const content = contentOf(item);
    const groups = [olds.get(content), news.get(content), byId.get(identityOf(item))];
    return groups.every((group) => group?.length === 1) ? olds.get(content)?.[0] : undefined;
  });
  const paired = new Set(found);
  const rest = pairsOf('list', {
    ...middle,
    olds: middle.olds.filter((old) => !paired.has(old)),
    members: middle.members.filter((_, at) => found[at] === undefined),
  }).values();
  return found.map((old) => old ?? rest.next().value);
}

export function isRenumbered(old: TreeNode, item: unknown): boolean {
  const content = old.parent?.kind === 'list' ? contentOf(item) : undefined;
  return content !== undefined && content === contentOf(valueOf(old));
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
