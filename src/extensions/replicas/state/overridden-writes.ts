/**
 * Finds this device's writes that lose to a newer version, although they come later in the log. A migration may rename
 * and convert a field, so the test is whether the migrated value would be another one without those writes.
 */
import { CALL_OVERHEAD_BYTES, type Work } from '../layer/slices.ts';
import { Invalid } from '../layer/values.ts';
import { isSame } from './comparison.ts';
import { isAlive, isGone, pathOf, valueOf, type TreeNode } from './tree-node.ts';
import { Tree } from './tree.ts';
import type { VersionReplay } from './version-replay.ts';

/** Each costs a migration. Beyond them, an own write may be reported that the newer author had seen (our choice). */
const MAX_COMPARISONS = 16;

export interface OverriddenWrite {
  readonly address: string;
  /** Both are in the form of the version that overrides it. */
  readonly path: string;
  readonly value: unknown;
}

/** The first write or removal of a node in the newer version. */
interface Override {
  readonly position: number;
  readonly written: TreeNode | undefined;
}

export function* overriddenWrites(replay: VersionReplay, version: number): Work<OverriddenWrite[]> {
  const own = replay.changes.filter((change) => change.version < version && change.context.isMine);
  const before = replay.keeping(own.at(-1)?.position ?? 0, () => false);
  if (!before.changes.some((change) => change.version === version)) return [];
  const migrated = yield* replay.startOf(version);
  const overrides = yield* overridesIn(before, yield* replay.startOf(version), version);
  const found: OverriddenWrite[] = [];
  let without: { readonly from: number; readonly tree: unknown; readonly count: number } | undefined;
  for (const [address, { position, written }] of overrides) {
    const node = migrated.nodes.get(address);
    if (node === undefined || !isAlive(node)) continue;
    const value = valueOf(node);
    yield CALL_OVERHEAD_BYTES;
    if ((written && isSame(written, value)) || owesNothing(without?.tree, node, value)) continue;
    const from = own.find((change) => change.position > position)?.position ?? Infinity;
    const count = (without?.count ?? 0) + 1;
    if (from !== without?.from && count <= MAX_COMPARISONS)
      without = { from, count, tree: yield* replay.keeping(from, ({ context }) => !context.isMine).attempt(version) };
    if (!owesNothing(without?.tree, node, value)) found.push({ address, path: pathOf(node).join('.'), value });
  }
  return found;
}

function* overridesIn(replay: VersionReplay, tree: Tree, version: number): Work<Map<string, Override>> {
  const overrides = new Map<string, Override>();
  yield* replay.apply(tree, version, ({ position }, problems) => {
    if (problems.some((problem) => problem instanceof Invalid)) return;
    for (const { node, former } of tree.writes)
      if ((former !== undefined || isGone(node)) && !overrides.has(node.address))
        overrides.set(node.address, { position, written: former && node });
  });
  return overrides;
}

/** Whether a node has its value without the own changes, too, or these have only restored the item around it. */
function owesNothing(without: unknown, { address, parent }: TreeNode, value: unknown): boolean {
  if (!(without instanceof Tree)) return false;
  if (!isAlive(without.nodes.get(parent?.address ?? ''))) return true;
  const node = without.nodes.get(address);
  return node !== undefined && isAlive(node) && isSame(node, value);
}
