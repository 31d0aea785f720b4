/** A readmission that revives messages says so, and a call that cannot check its id does, too. */
import { expect, test } from '@jest/globals';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import { Family, type Storage } from '../invites/personal/family.ts';

const undone = ({ events }: Storage) => events.filter(({ name }) => name === 'removal-undone');

test.each([true, false])('a readmission emits `removal-undone` only if it revives a message: %s', async (hasUnseen) => {
  const family = await Family.start();
  const ann = await family.ann();
  const bob = await family.opener(await family.until(ann.board.invite()), { name: 'Bob' });
  await bob.leave();
  // Only Bob has this one, and he hears of his removal and his return at once.
  await (await bob.start({ keepers: [], transports: [], listen: false })).open();
  if (hasUnseen) await bob.say('unseen');
  await bob.stop();
  await ann.remove('Bob');
  await family.pass();
  const { shell } = handleOf(ann);
  await family.until(shell.command(({ membership }) => membership.admit(bob.identity.id, false, 'Bob')));
  await family.pass();
  await bob.visit(() => bob.say('back'));
  expect(ann.texts).toEqual(hasUnseen ? ['milk', 'unseen', 'back'] : ['milk', 'back']);
  expect(undone(ann)).toMatchObject(hasUnseen ? [{ person: bob.identity.id }] : []);
});

test('`takeBack` of an evicted message says that it cannot check the id', async () => {
  const family = await Family.start();
  const ann = await family.storage();
  const board = await ann.node.group('diary', { retention: { messages: 2 } });
  const names: string[] = [];
  board.events$.subscribe(({ name }) => names.push(name));
  const ids: string[] = [];
  board.messages$.subscribe(({ id }) => ids.push(id));
  for (const text of ['one', 'two', 'three']) await family.until(board.send(text));
  await family.until(board.takeBack(ids[2]!));
  expect(names).toEqual([]);
  await family.until(board.takeBack(ids[0]!));
  expect(names).toEqual(['unchecked']);
});

function handleOf({ board }: Storage): GroupHandle {
  return implementationOf(board) as GroupHandle;
}
