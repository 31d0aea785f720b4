/** Directories and groups of the first version, when their owner gets a second device. */
import { afterEach, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import type { Group, HearsayNode } from '../../../src/index.ts';
import { Friends, history, linesOf, people } from '../groups/support/friends.ts';
import { FIRST, versionOf } from '../../support/version.ts';

const olds: HearsayNode[] = [];
afterEach(() => Promise.all(olds.splice(0).map((node) => node.close())));

const devicesOfAnn = (group: Group<string>): readonly string[] =>
  group.people.find(({ name }) => name === 'Ann')?.devices ?? [];

test('a directory of the first version comes along to a new device, and so do its groups when one is lost', async () => {
  const friends = new Friends();
  const { createIdentity, createNode } = await versionOf(FIRST);
  const remains = { identity: createIdentity(), store: new MemoryLevel(), listen: 'memory://laptop' };
  const transports = [friends.network.memory.transport('laptop')];
  const before = await createNode({ ...remains, transports, name: 'Ann' });
  olds.push(before);
  for (const name of ['notes', 'trip']) await (await before.group<string>(name)).send(`in ${name}`);
  await before.close();

  const laptop = await friends.node('Ann', {}, remains);
  const bob = await (await friends.node('Bob')).accept<string>(await (await laptop.group('trip')).invite());
  const phone = await friends.node('phone', { link: await laptop.me.link({ confirm: () => true }) });
  const [notes, trip] = [await phone.group<string>('notes'), await phone.group<string>('trip')];
  expect([notes, trip].map(linesOf)).toEqual([['Ann: in notes'], ['Ann: in trip']]);
  await people(bob, () => devicesOfAnn(bob).length === 2);

  // Only its own devices have to move "notes". For "trip", the user decides.
  expect(await phone.me.remove(laptop.id)).toEqual([
    { group: 'trip', friends: ['Bob'], devices: [laptop.id], reason: 'old-rules' },
  ]);
  expect([notes, trip].map((group) => devicesOfAnn(group).length)).toEqual([1, 2]);
  await trip.renew();
  await people(bob, () => devicesOfAnn(bob).join() === phone.id);
  await trip.send('without the laptop');
  expect(await history(bob, ({ length }) => length === 2)).toEqual(['Ann: in trip', 'Ann: without the laptop']);
  expect(linesOf(await laptop.group('trip'))).not.toContain('Ann: without the laptop');
});
