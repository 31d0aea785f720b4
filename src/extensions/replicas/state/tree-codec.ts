/** A tree in a checkpoint, with its addresses, ranks and tombstones. */
import { decode, encode, isBranch, type Key, type Kind } from '../layer/values.ts';
import { LazyIds, type PackedIds } from './lazy-ids.ts';
import { newNode, type Rank, type TreeNode } from './tree-node.ts';
import { Tree } from './tree.ts';

/** Nodes refer to each other by row. `content` is a leaf's value, or the rows of a branch's kids. */
type Row = [address: string, key: Key, kind: Kind, rank: Rank, parent: number, content: unknown, rare?: object];

export function encodeTree(tree: Tree): Uint8Array {
  const numbers = new Map(Array.from(tree.nodes.values(), (node, at) => [node, at]));
  // A replaced branch has lost its address, but is still a parent. It gets a row after all others.
  const numberOf = (node: TreeNode): number => numbers.get(node) ?? numbers.set(node, numbers.size).size - 1;
  const rows: Row[] = [];
  for (const {
    address,
    key,
    kind,
    rank,
    parent,
    kids,
    value,
    placeRank,
    added,
    goneAfter,
    mayReturn,
    isSample,
    ids,
  } of numbers.keys()) {
    const row: Row = [address, key, kind, rank, parent ? numberOf(parent) : -1, kids?.map(numberOf) ?? encode(value)];
    if (placeRank !== rank || added !== 0 || goneAfter !== undefined || ids !== undefined)
      row.push({ placeRank, added, goneAfter, mayReturn, ...(isSample && { isSample }), ids: ids?.saved });
    else if (isSample) row.push({ isSample });
    rows.push(row);
  }
  return new TextEncoder().encode(JSON.stringify([tree.nodes.size, rows]));
}

export function decodeTree(bytes: Uint8Array): Tree {
  const [size, rows] = JSON.parse(new TextDecoder().decode(bytes)) as [number, Row[]];
  const nodes = rows.map(([address, key, kind, rank]) => newNode(address, key, kind, rank));
  for (const [at, [, , kind, , parent, content, rare]] of rows.entries()) {
    const node = Object.assign(nodes[at]!, rare);
    node.parent = nodes[parent];
    node.ids &&= new LazyIds(node.ids as unknown as PackedIds);
    if (isBranch(kind)) node.kids = (content as number[]).map((kid) => nodes[kid]!);
    else node.value = decode(content);
  }
  return new Tree(new Map(nodes.slice(0, size).map((node) => [node.address, node])));
}
