/** A group that a real node of 0.1 made goes on with the rules of today. */
import { afterEach, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { firstValueFrom, NEVER } from 'rxjs';
import { GroupShell } from '../../../../src/extensions/groups/core/group-shell.ts';
import type { Group, HearsayNode } from '../../../../src/index.ts';
import { openDoc } from '../../../../src/integrations/yjs/index.ts';
import type { Remains } from '../../../support/nodes.ts';
import { FIRST, versionOf } from '../../../support/version.ts';
import { crashed, Friends, history, linesOf, people } from '../support/friends.ts';

const olds: HearsayNode[] = [];
afterEach(() => Promise.all(olds.splice(0).map((node) => node.close())));

test('one person’s devices have the group once, and either of them can go for good', async () => {
  const network = new Friends();
  const { createIdentity, createNode } = await versionOf(FIRST);
  const remains = { identity: createIdentity(), store: new MemoryLevel(), listen: 'memory://ann' };
  const first = await createNode({ ...remains, transports: [network.network.memory.transport('ann')], name: 'Ann' });
  await first.group('trip');
  await first.close();
  const laptop = await network.node('Ann', {}, remains);
  const trip = await laptop.group<string>('trip');
  const bob = await (await network.node('Bob')).accept<string>(await trip.invite());
  const link = await laptop.me.link({ confirm: () => true });
  const off = await network.node('phone', { name: 'Ann', link });
  const devices = (count: number): Promise<unknown> =>
    people(bob, (all) => all.some(({ name, devices: { length } }) => name === 'Ann' && length === count));
  await devices(2);
  await off.close();
  await trip.renew();
  await trip.send('here we are');
  const phone = await network.node('phone', { name: 'Ann' }, off.remains);
  await history(await phone.group('trip'), ({ length }) => length === 1);
  expect([laptop.groups, phone.groups]).toEqual([['trip'], ['trip']]);
  expect(await phone.me.remove(laptop.id)).toEqual([]);
  await devices(1);
});

test('a friend can come in after a restart, although the app has not opened the group and somebody has yet to follow', async () => {
  const network = new Friends();
  const { createIdentity, createNode } = await versionOf(FIRST);
  const remains = { identity: createIdentity(), store: new MemoryLevel(), listen: 'memory://ann' };
  const first = await createNode({ ...remains, transports: [network.network.memory.transport('ann')], name: 'Ann' });
  await first.group('trip');
  await first.close();
  const ann = await network.node('Ann', {}, remains);
  const trip = await ann.group<string>('trip');
  const bob = await network.node('Bob');
  await bob.accept(await trip.invite());
  await bob.close();
  await trip.renew();
  const link = await trip.invite();
  await ann.close();
  await network.node('Ann', {}, remains);
  const cat = await (await network.node('Cat')).accept<string>(link);
  expect(cat.people.map(({ name }) => name).sort()).toEqual(['Ann', 'Bob', 'Cat']);
});

test('a node that ended while its group moved lets a friend in before the app opens the group', async () => {
  const network = new Friends();
  const { createIdentity, createNode } = await versionOf(FIRST);
  const remains = { identity: createIdentity(), store: new MemoryLevel(), listen: 'memory://ann' };
  const first = await createNode({ ...remains, transports: [network.network.memory.transport('ann')], name: 'Ann' });
  await (await first.group<string>('trip')).send('I have the tickets');
  await first.close();
  const ann = await network.node('Ann', {}, remains);
  const trip = await ann.group<string>('trip');
  const link = await trip.invite();
  const { adopt } = GroupShell.prototype;
  const begun = new Promise<void>((resolve) => {
    GroupShell.prototype.adopt = () => {
      resolve();
      return firstValueFrom(NEVER);
    };
  });
  void trip.renew().catch(() => undefined);
  await begun;
  GroupShell.prototype.adopt = adopt;
  const again = await network.node('Ann', {}, await crashed(ann));
  const cat = await (await network.node('Cat')).accept<string>(link);
  expect(await history(cat, ({ length }) => length === 1)).toEqual(['Ann: I have the tickets']);
  await (await again.group<string>('trip')).send('here we are');
  expect(await history(cat, ({ length }) => length === 2)).toEqual(['Ann: I have the tickets', 'Ann: here we are']);
});

test('all who have today’s version follow one member, and the others read that they have to update', async () => {
  const network = new Friends();
  const { createIdentity, createNode } = await versionOf(FIRST);
  const { openDoc: openOldDoc } = await versionOf(FIRST, 'yjs');
  const startOld = async (name: string): Promise<[HearsayNode, Remains]> => {
    const remains = { identity: createIdentity(), store: new MemoryLevel(), listen: `memory://${name}` };
    const node = await createNode({ ...remains, transports: [network.network.memory.transport(name)], name });
    olds.push(node);
    return [node, remains];
  };
  const update = async (node: HearsayNode, name: string, remains: Remains): Promise<Group<string>> => {
    await node.close();
    return (await network.network.node(name, { name }, remains)).group<string>('trip');
  };
  const [first, anns] = await startOld('Ann');
  await (await first.group<string>('trip')).send('I have the tickets');
  const ann = await update(first, 'Ann', anns);
  const [danNode, dans] = await startOld('Dan');
  const dan = await danNode.accept<string>(await ann.invite());
  const [bobNode, catNode] = [await network.node('Bob'), await network.node('Cat')];
  const bob = await bobNode.accept<string>(await ann.invite());
  const cat = await catNode.accept<string>(await ann.invite());
  const list = openDoc(bob).getArray<string>('list');
  openDoc(ann).getArray('list').push(['milk']);
  await cat.send('I am off');
  const heard: string[] = [];
  bob.messages$.subscribe(({ data }) => heard.push(data));
  await history(bob, ({ length }) => length === 2);
  await catNode.close();

  await Promise.all([ann.renew(), bob.renew()]);
  await history(dan, (lines) => lines.includes('Ann: This group has moved. Update hearsay.'));
  await ann.send('here we are');
  await history(bob, ({ length }) => length === 3);
  await dan.send('where are you?');
  const said = ['Ann: I have the tickets', 'Cat: I am off', 'Dan: where are you?', 'Ann: here we are'];
  expect((await history(ann, ({ length }) => length === 4)).sort()).toEqual([...said].sort());
  expect(linesOf(dan)).not.toContain('Ann: here we are');
  openOldDoc(dan).getArray('list').push(['tea']);

  // Cat was away, and Dan updates.
  const again = await (await network.again(catNode, 'Cat')).group<string>('trip');
  const updated = await update(danNode, 'Dan', dans);
  await again.send('I am back');
  for (const group of [ann, bob, again, updated]) {
    expect([...(await history(group, ({ length }) => length === 5))].sort()).toEqual(
      [...said, 'Cat: I am back'].sort(),
    );
    expect(await people(group, ({ length }) => length === 4)).toEqual(['Ann', 'Bob', 'Cat', 'Dan']);
  }
  expect(heard.sort()).toEqual([...said, 'Cat: I am back'].map((line) => line.replace(/^\w+: /, '')).sort());
  openDoc(updated);
  while (list.length < 2) await new Promise((resolve) => list.doc!.once('update', resolve));
  expect(list.toJSON().sort()).toEqual(['milk', 'tea']);
});
