/** Decides what a later page does with a change of the members that an earlier one has saved. */
import { expect, test } from '@jest/globals';
import { standingIn } from '../../src/integrations/share/page/page-people.ts';
import { basisOf, fateOf, type MemberChange } from '../../src/integrations/share/page/saved-change.ts';
import { Family, type Storage } from '../extensions/groups/invites/personal/family.ts';

/** @returns the fate of the change, as it is at each later moment */
function save({ board }: Storage, change: MemberChange): () => string {
  const saved = { ...change, key: '', basis: basisOf(change, standingIn(board)) };
  return () => fateOf(saved, standingIn(board));
}

test('a removal stays due when its person opens their link again, or makes a new one', async () => {
  const family = await Family.start();
  const ann = await family.ann();
  const link = await ann.invite('Bob');
  const fate = save(ann, { type: 'remove', id: ann.person('Bob').id });
  const bob = await family.opener(link);
  await family.opener(await bob.invite(bob.me));
  await family.pass();
  expect(fate()).toBe('due');
  await ann.remove('Bob');
  expect(fate()).toBe('done');
});

test('a removal is outdated once its person has been invited again', async () => {
  const family = await Family.start();
  const ann = await family.ann();
  const bob = await family.opener(await family.until(ann.board.invite()), { name: 'Bob' });
  await family.pass();
  const fate = save(ann, { type: 'remove', id: ann.person('Bob').id });
  await ann.remove('Bob');
  await family.pass();
  await bob.accept(await family.until(ann.board.invite()));
  await family.pass();
  expect(fate()).toBe('outdated');
});

test('a change of a role is outdated by another, and the end of own links by a new link', async () => {
  const family = await Family.start();
  const ann = await family.ann();
  await family.opener(await ann.invite('Bob'));
  await family.pass();
  const { id } = ann.person('Bob');
  const fates = [
    save(ann, { type: 'setRole', id, role: 'reader' }),
    save(ann, { type: 'setRole', id, role: 'admin' }),
    save(ann, { type: 'endOtherDevices', id: ann.me.id }),
  ];
  expect(fates.map((fate) => fate())).toEqual(['due', 'due', 'due']);
  await family.until(ann.board.setRole(id, 'admin'));
  await ann.invite(ann.me);
  expect(fates.map((fate) => fate())).toEqual(['outdated', 'done', 'outdated']);
});
