import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { applyChange } from '../../../../src/extensions/replicas/state/changes.ts';
import { Versions } from '../../../../src/extensions/replicas/state/migrations.ts';
import { StateSchemas } from '../../../../src/extensions/replicas/state/state-schemas.ts';
import { decodeTree, encodeTree } from '../../../../src/extensions/replicas/state/tree-codec.ts';
import { isAlive, valueOf, type TreeNode } from '../../../../src/extensions/replicas/state/tree-node.ts';
import { Tree } from '../../../../src/extensions/replicas/state/tree.ts';
import type { Loose } from './store-device.ts';

const vectors: Loose[] = JSON.parse(
  readFileSync(new URL('../../../../docs/protocol/graft-vectors.json', import.meta.url), 'utf8'),
);
const kidOf = ({ kind, kids }: TreeNode, key: string) =>
  kids!.find((kid, at) => String(kind === 'list' ? at : kid.key) === key)!;

test.each(vectors)('$name', ({ changes, result, same, addresses, next, state }) => {
  const up = (data: Loose) => {
    const copy = JSON.parse(JSON.stringify(result));
    for (const paths of Object.entries<string>(same)) {
      const [list, at, oldList, oldAt] = paths.join('.').split('.') as Loose;
      copy[list][at] = data[oldList][oldAt];
    }
    return copy;
  };
  const versions = new Versions([{ up }], new StateSchemas({}, {}));
  const old = new Tree();
  for (const line of changes) applyChange(old, undefined, line);
  const withoutTombstones = new Tree(new Map([...old.nodes].filter(([, node]) => isAlive(node))));
  const tree = decodeTree(encodeTree(versions.migrate(old, 0)));
  for (const { root } of [tree, versions.migrate(withoutTombstones, 0)])
    for (const path in addresses)
      expect([path, path.split('.').reduce(kidOf, root!).address]).toEqual([path, addresses[path]]);
  for (const line of next) applyChange(tree, undefined, line);
  expect(valueOf(tree.root!)).toEqual(state);
});
