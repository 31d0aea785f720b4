/** Links for several people, beside nodes of 0.1. */
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import type { HearsayNode } from '../../../../src/index.ts';
import type { Remains } from '../../../support/nodes.ts';
import { FIRST, versionOf } from '../../../support/version.ts';
import { Friends, history, people } from '../support/friends.ts';

let friends: Friends;
beforeEach(() => {
  friends = new Friends();
});
const olds: HearsayNode[] = [];
afterEach(() => Promise.all(olds.splice(0).map((node) => node.close())));

/** A node of the first version, and what is left of it. */
async function startOld(name: string): Promise<[HearsayNode, Remains]> {
  const { createIdentity, createNode } = await versionOf(FIRST);
  const remains = { identity: createIdentity(), store: new MemoryLevel(), listen: `memory://${name}` };
  const node = await createNode({ ...remains, transports: [friends.network.memory.transport(name)], name });
  olds.push(node);
  return [node, remains];
}

test('a member with the first version uses the same link as everybody into a group that is as old', async () => {
  const [[founder], [dan]] = [await startOld('Ann'), await startOld('Dan')];
  const bob = await (await friends.node('Bob')).accept<string>(await (await founder.group('trip')).invite());
  const [link, full] = [await bob.invite({ people: 2 }), await bob.invite()];
  await (await friends.node('Cat')).accept(full);
  await expect(dan.accept(full)).rejects.toMatchObject({ code: 'HEARSAY_INVITE_USED' });
  await (await dan.accept<string>(link)).send('hi');
  expect(await history(bob, ({ length }) => length === 1)).toEqual(['Dan: hi']);
  expect(bob.placesLeft(link)).toBe(1);
});

test('the first version tells its user to update before it uses up a link to a new group', async () => {
  const [[annNode, ann]] = await friends.group('Ann');
  const link = await ann.invite();
  const [dan] = await startOld('Dan');
  for (const use of [dan.accept(link), dan.pals.redeem(link)])
    await expect(use).rejects.toMatchObject({
      code: 'HEARSAY_BAD_INVITE',
      message: 'This invite has version 2, but this node reads version 1. Update hearsay.',
    });
  expect([ann.placesLeft(link), annNode.pals.leeches()]).toEqual([1, []]);
  // A link for friends alone keeps its form.
  await dan.pals.redeem(await annNode.pals.invite());
  expect(annNode.pals.mutuals()).toEqual([dan.id]);
});

test('a link that is older than its group lets in nobody with the first version, and works after an update', async () => {
  const [[, ann]] = await friends.group('Ann');
  const [before, bobs] = await startOld('Bob');
  const link = await (await before.group('trip')).invite();
  await before.close();
  const [dan, dans] = await startOld('Dan');
  const bob = await friends.network.node('Bob', { name: 'Bob' }, bobs);
  // The group that Bob was alone in gives way to that of Ann, and its links lead there.
  await bob.accept(await ann.invite(), { as: 'trip' });
  await expect(dan.accept(link)).rejects.toMatchObject({ message: 'The inviter refused: update-hearsay.' });
  expect(dan.groups).toEqual([]);
  await dan.close();
  const updated = await friends.network.node('Dan', { name: 'Dan' }, dans);
  await updated.accept(link);
  expect(await people(ann, ({ length }) => length === 3)).toEqual(['Ann', 'Bob', 'Dan']);
});
