/** The values that name a record of a map by its id, as the lists `ids` and `taskIds` do. */
import { build, type Key, type Member } from '../layer/values.ts';
import { isReference } from './id-references.ts';
import { isAlive, nameOf, valueOf, type TreeNode } from './tree-node.ts';
import type { Step, Tree } from './tree.ts';

/** These names say nothing of the records, so the name of the object around them does. */
const PLAIN_MAPS = /^(entities|byId)$/;
const ORDER_LISTS = /^(all)?ids$|^order$/i;

/** An own record that gets a new id. `node` is at its old address. */
export interface Renumbering {
  readonly node: TreeNode;
  readonly map: TreeNode;
  readonly id: Key;
  readonly newKey: Key;
  readonly newId: Key;
}

/** The log's tree, and those of the changes that meant this device's records, and the others. */
interface Sides {
  readonly tree: Tree;
  readonly ours: Tree;
  readonly theirs: Tree;
}

type Place = readonly [node: TreeNode, parent: TreeNode];

export function renumberedValue(node: TreeNode, all: readonly Renumbering[]): unknown {
  if (node.kids === undefined) return all.find((one) => refersTo(node, one))?.newId ?? valueOf(node);
  return build(
    node.kind,
    node.kids.map((kid): Member => [kid.key, renumberedValue(kid, all)]),
  );
}

/**
 * Gives this device's references to a record its new id, and leaves the old id where the others have it.
 * @param all the records whose own references are written with them
 */
export function referenceSteps(
  { tree, ours, theirs }: Sides,
  record: Renumbering,
  all: readonly Renumbering[],
): Step[] {
  const { id, newId } = record;
  const skipped = new Set(all.map(({ node }) => node.address));
  const has = ({ nodes }: Tree, { address }: TreeNode): boolean =>
    isAlive(nodes.get(address)) && nodes.get(address)?.value === id;
  const placesIn = ({ root }: Tree): readonly Place[] =>
    referencesIn(root, record, skipped).filter(([, parent]) => isAlive(tree.nodes.get(parent.address)));
  const renumbered = placesIn(ours).flatMap(([node, parent]): Step[] => {
    if (parent.kind === 'list') return [['put', parent.address, `0${nameOf(newId)}`, newId, placeOf(node, tree)]];
    return has(tree, node) && !has(theirs, node) ? [['set', parent.address, node.key, newId]] : [];
  });
  const removed = placesIn(tree).flatMap(([node, parent]): Step[] =>
    parent.kind === 'list' && has(ours, node) && !has(theirs, node) ? [['remove', node.address]] : [],
  );
  const restored = placesIn(theirs).flatMap(([node, parent]): Step[] => {
    if (parent.kind !== 'list') return [];
    if (!has(tree, node)) return [['put', parent.address, node.key, id, previousOf(node)]];
    return isInPlace(node, tree) ? [] : [['move', node.address, parent.address, previousOf(node)]];
  });
  return [...renumbered, ...removed, ...restored];
}

function isInPlace({ address, parent }: TreeNode, { nodes }: Tree): boolean {
  return isAlive(nodes.get(address)) && nodes.get(address)?.parent?.address === parent?.address;
}

function placeOf(node: TreeNode, tree: Tree): string {
  return isInPlace(node, tree) ? node.address : previousOf(node);
}

function previousOf(node: TreeNode): string {
  const kids = node.parent?.kids ?? [];
  return kids[kids.indexOf(node) - 1]?.address ?? 'start';
}

function referencesIn(node: TreeNode | undefined, record: Renumbering, skipped: ReadonlySet<string>): Place[] {
  if (node?.kids === undefined || skipped.has(node.address)) return [];
  return node.kids.flatMap((kid) =>
    refersTo(kid, record) ? [[kid, node] as const] : referencesIn(kid, record, skipped),
  );
}

/** An id with a prefix speaks for itself. A number is a reference only under a name that tells of its map. */
function refersTo(node: TreeNode, { id, map }: Renumbering): boolean {
  const { parent, key, value } = node;
  if (value !== id || parent === undefined || key === 'id') return false;
  if (/\D/.test(String(id))) return true;
  const holder = parent.kind === 'list' ? parent : node;
  if (holder === node && !isReference(node)) return false;
  const name = String(holder.key);
  if (ORDER_LISTS.test(name)) return holder.parent?.address === map.parent?.address;
  const records = String(PLAIN_MAPS.test(String(map.key)) ? map.parent?.key : map.key).replace(/(ie)?s$/, '');
  return name.toLowerCase().includes(records.toLowerCase());
}
