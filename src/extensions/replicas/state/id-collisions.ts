/**
 * Finds a step that drops an item because another of its list has the same id, as one that keys a record by id does.
 * The test is whether the step returns more once those ids differ.
 */
import type { AgentEvent } from '../../../base/agent.ts';
import { HearsayError } from '../../../base/errors.ts';
import { sizeOf } from '../layer/values.ts';
import { idFieldOf } from './matching.ts';
import type { Versions } from './migrations.ts';
import { decodeTree, encodeTree } from './tree-codec.ts';
import { pathOf, type TreeNode } from './tree-node.ts';
import type { Tree } from './tree.ts';

/** Beyond any counter, and any alias. */
const FIRST_FREE_ID = 2e9;

/** @param result what the step has returned for the tree */
export function collisionIn(versions: Versions, from: number, tree: Tree, result: unknown): AgentEvent | undefined {
  const [first] = repeatedIdsIn(tree.root);
  if (first === undefined) return undefined;
  const apart = decodeTree(encodeTree(tree));
  for (const [at, id] of repeatedIdsIn(apart.root).entries())
    id.value = typeof id.value === 'number' ? FIRST_FREE_ID + at : `${String(id.value)}${FIRST_FREE_ID + at}`;
  const size = sizeOf(result, Infinity);
  if (sizeOf(versions.resultOf(apart, from), size) <= size) return undefined;
  const field = `migrations.${from}`;
  const path = pathOf(first).join('.');
  const message = `\`${field}\` drops an item, because two have the same \`${path}\`. The log is whole: correct the step, and take its keys from \`idOf\`.`;
  const error = new HearsayError('HEARSAY_BAD_CONFIG', { field, message });
  return { name: 'migration-failed', reason: 'duplicate-id', path, error };
}

/** The id fields whose value an earlier item of the same list has, too. */
function repeatedIdsIn(node: TreeNode | undefined, found: TreeNode[] = []): TreeNode[] {
  if (node?.kids === undefined) return found;
  const seen = new Set<unknown>();
  for (const kid of node.kids) {
    const id = node.kind === 'list' ? idFieldOf(kid) : undefined;
    if (id !== undefined && seen.has(id.value)) found.push(id);
    seen.add(id?.value);
    repeatedIdsIn(kid, found);
  }
  return found;
}
