/**
 * If a step puts an item into two lists, the first gets its address, and so the edits of newer versions. This finds the
 * items for which a late change has made that another list than at the last rebuild.
 */
import type { AgentEvent } from '../../../base/agent.ts';
import type { Copy, Grafted } from './graft.ts';
import { MigrationFailed, type Versions } from './migrations.ts';
import type { StepSample } from './step-samples.ts';
import { decodeTree } from './tree-codec.ts';
import { isAlive, pathOf, valueOf } from './tree-node.ts';
import type { Tree } from './tree.ts';

/** @param last the same step at the last rebuild */
export function swappedCopies(versions: Versions, last: StepSample, { tree, copies }: Grafted): AgentEvent[] {
  const [from, , , lastCopies = []] = last;
  const lastTree = copies.length > 0 ? treeAfter(versions, last) : undefined;
  const swapped = [
    ...copies.filter((copy) => isOriginalIn(lastTree, copy)),
    ...lastCopies.filter((copy) => isOriginalIn(tree, copy)),
  ];
  const nodes = new Set(swapped.flatMap(([item]) => tree.nodes.get(item) ?? []));
  const detail = `\`migrations.${from}\` puts this item into two lists. After a late edit, any newer edits of its other copy apply to this one. Check both lists.`;
  return Array.from(nodes, (node) => ({
    name: 'duplicate-id',
    reason: 'migration',
    path: pathOf(node).join('.'),
    value: valueOf(node),
    detail,
  }));
}

function isOriginalIn(tree: Tree | undefined, [item, list]: Copy): boolean {
  const node = tree?.nodes.get(item);
  return isAlive(node) && node?.parent?.address === list;
}

function treeAfter(versions: Versions, [from, given]: StepSample): Tree | undefined {
  try {
    return versions.migrate(decodeTree(given), from);
  } catch (error) {
    // An update may have changed the step.
    if (error instanceof MigrationFailed) return undefined;
    throw error;
  }
}
