/** Fields such as `listId`, which name an item by an id that may be from a counter. */
import { isCounted } from './counted-ids.ts';
import { idFieldOf } from './matching.ts';
import type { TreeNode } from './tree-node.ts';

/** The names of fields that refer to items, as opposed to those that hold the counter. */
const REFERENCE = /^(?!next|last|max).+(Id|_id)s?$/;
const INTO_OWN_LIST = /^(parent|child)/;

export function isReference({ parent, key, kids, value }: TreeNode): boolean {
  return parent?.kind === 'object' && isCounted(kids ? kids[0]?.value : value) && REFERENCE.test(String(key));
}

/** A single id outside all items is a selection or a counter, and ties no data together. */
export function referencesIn(node: TreeNode | undefined, found: TreeNode[] = [], isInItem = false): TreeNode[] {
  if (node?.kids === undefined) return found;
  const isData = isInItem || node.kind === 'list' || idFieldOf(node) !== undefined;
  for (const kid of node.kids)
    if ((isData || kid.kind === 'list') && isReference(kid)) found.push(kid);
    else referencesIn(kid, found, isData);
  return found;
}

/** Nothing says which list a reference means. So a list gets aliases only if all references lead out of its items. */
export function freeListTest(references: readonly TreeNode[]): (list: TreeNode) => boolean {
  const sources = new Set(references.map(({ key, parent }) => !INTO_OWN_LIST.test(String(key)) && parent?.parent));
  return (list) => sources.size === 0 || (sources.size === 1 && sources.has(list));
}
