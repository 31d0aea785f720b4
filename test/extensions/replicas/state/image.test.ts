/** An image checks only its first and last node, so a node that leaves must discard it. */
import { expect, test } from '@jest/globals';
import { applyChange, defaultsFor } from '../../../../src/extensions/replicas/state/changes.ts';
import { IMAGE_ITEMS, isSame } from '../../../../src/extensions/replicas/state/comparison.ts';
import { Rank } from '../../../../src/extensions/replicas/state/tree-node.ts';
import { Tree } from '../../../../src/extensions/replicas/state/tree.ts';

test('an item in the place of one that was taken back does not pass for it', () => {
  const names = Array.from({ length: IMAGE_ITEMS }, (_, n) => `name ${n}`);
  const tree = new Tree();
  applyChange(tree, undefined, defaultsFor(tree, names).text);
  const { address, kids } = tree.root!;
  const insert = (key: string, item: string): void => {
    tree.begin(Rank.edit);
    tree.step(['put', address, key, item, kids![9]!.address]);
  };
  const value = names.toSpliced(10, 0, 'first');
  const compare = (): boolean => (tree.nextMoment(), isSame(tree.root!, value));
  const mark = tree.journal.length;
  insert('~a', 'first');
  expect([compare(), compare()]).toEqual([true, true]);
  tree.undo(mark);
  insert('~b', 'second');
  expect(compare()).toBe(false);
});
