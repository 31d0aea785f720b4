/** Friends who keep for a group, on real nodes. */
import { describe, expect, jest, test } from '@jest/globals';
import type { Group } from '../../../../../src/index.ts';
import { KeeperStoreClient } from '../../../../../src/extensions/keepers/keeper-store-client.ts';
import { openDoc } from '../../../../../src/integrations/yjs/index.ts';
import { befriend, next } from '../../../../support/nodes.ts';
import { Friends, history, type Friend } from '../../support/friends.ts';
import { Timed } from '../../support/timed.ts';

const hasAll = (group: Group<string>): Promise<unknown> =>
  next(group.keepers$, (keepers) => keepers.length === 1 && keepers[0]!.hasAll);

/** Ann and Bob are in a group, and Cat is a friend of both. */
async function circle(): Promise<{ friends: Friends; ann: Friend; bob: Friend; cat: Friend }> {
  const friends = new Friends();
  const [[ann, hers], [bob]] = await friends.group('Ann', 'Bob');
  const cat = await friends.node('Cat');
  await befriend(cat, ann);
  await befriend(cat, bob);
  await hers.send('hello');
  await hasAll(hers);
  await Promise.all([ann.close(), bob.close()]);
  return { friends, ann, bob, cat };
}

describe('a friend who is not in the group', () => {
  test('brings messages both ways between members who are never online together, each once', async () => {
    const { friends, ann, bob } = await circle();
    const seen: string[] = [];
    const visit = async (person: Friend, name: string, from: string, text: string): Promise<void> => {
      const node = await friends.again(person, name);
      const group = await node.group<string>('trip');
      group.messages$.subscribe(({ from: { me }, data, isNew }) => isNew && !me && seen.push(`${name} got ${data}`));
      await history(group, (lines) => lines.includes(from));
      await group.send(text);
      await hasAll(group);
      await node.close();
    };
    await visit(ann, 'Ann', 'Ann: hello', 'one');
    await visit(bob, 'Bob', 'Ann: one', 'two');
    await visit(ann, 'Ann', 'Bob: two', 'three');
    await visit(bob, 'Bob', 'Ann: three', 'four');
    expect(seen).toEqual(['Bob got one', 'Ann got two', 'Bob got three']);
  });

  test('brings what somebody changed in a document', async () => {
    const { friends, ann, bob } = await circle();
    const visit = async (person: Friend, name: string, lines: readonly string[]): Promise<void> => {
      const node = await friends.again(person, name);
      const group = await node.group<string>('trip');
      const list = openDoc(group, 'shopping').getArray<string>('list');
      while (list.length < lines.length) await new Promise((resolve) => list.doc!.once('update', resolve));
      expect(list.toJSON()).toEqual(lines);
      await hasAll(group);
      // It leaves before the node closes.
      list.push([name]);
      await node.close();
    };
    await visit(ann, 'Ann', []);
    await visit(bob, 'Bob', ['Ann']);
    await visit(ann, 'Ann', ['Ann', 'Bob']);
  });

  test('also serves members who are no friends of it', async () => {
    const friends = new Friends();
    const [[ann, hers], [bob, his]] = await friends.group('Ann', 'Bob');
    const cat = await friends.node('Cat');
    await befriend(cat, ann);
    await hers.send('hello');
    await Promise.all([hers, his].map(hasAll));
    expect(bob.pals.targets()).not.toContain(cat.id);
    const visit = async (person: Friend, name: string, from: string, text: string): Promise<void> => {
      const node = await friends.again(person, name);
      const group = await node.group<string>('trip');
      await history(group, (lines) => lines.includes(from));
      await group.send(text);
      await hasAll(group);
      await node.close();
    };
    await Promise.all([ann.close(), bob.close()]);
    await visit(bob, 'Bob', 'Ann: hello', 'one');
    await visit(ann, 'Ann', 'Bob: one', 'two');
    await visit(bob, 'Bob', 'Ann: two', 'three');
  });

  test('is named if it adds us only after we have asked for its store', async () => {
    const world = new Timed();
    const [ann] = await world.group('Ann', 'Bob');
    const cat = await world.device('Cat', { storeForFriends: true });
    await cat.befriend(ann);
    await world.until(cat.node.pals.part(ann.id));
    await ann.stop();
    await ann.start();
    await world.settle();
    await world.until(cat.node.pals.meet(ann.id));
    await world.until(ann.trip.send('hello'));
    await world.settle();
    expect(ann.trip.keepers.map(({ name }) => name)).toEqual(['Cat']);
  });

  test('is not asked for its store again when it adds us anew, even if it has no name to tell', async () => {
    const world = new Timed();
    const [ann] = await world.group('Ann', 'Bob');
    const cat = await world.device('Cat', { storeForFriends: true, name: undefined as never });
    await cat.befriend(ann);
    await ann.say('hello');
    expect(ann.trip.keepers).toMatchObject([{ hasAll: true }]);
    const follow = jest.spyOn(KeeperStoreClient.prototype, 'follow');
    await world.until(cat.node.pals.part(ann.id));
    await world.until(cat.node.pals.meet(ann.id));
    await world.settle(1_000);
    expect(follow.mock.calls.splice(0)).toEqual([]);
    follow.mockRestore();
  });

  test('is named to people who want to go offline', async () => {
    const friends = new Friends();
    const [[ann, hers]] = await friends.group('Ann', 'Bob');
    expect(ann.reach.offline).toMatch(/^Your friends only get your messages while somebody who has them is online\./);
    await befriend(await friends.node('Cat'), ann);
    await hers.send('hello');
    await next(hers.keepers$, ([keeper]) => keeper?.hasAll === true && keeper.unusedBy === undefined);
    expect(hers.keepers[0]!.name).toBe('Cat');
    expect(ann.reach.offline).toBe("Cat's computer keeps your messages. You can go offline.");
  });

  test('gives nothing to somebody who was removed', async () => {
    const { friends, ann, bob } = await circle();
    const hers = await friends.again(ann, 'Ann');
    const group = await hers.group<string>('trip');
    const removed = group.people.find(({ name }) => name === 'Bob')!;
    await group.remove(removed.id);
    await group.send('without Bob');
    await hers.close();
    const his = await friends.again(bob, 'Bob');
    const trip = await his.group<string>('trip');
    await next(trip.keepers$, (keepers) => keepers.length === 1);
    await trip.send('I am still here').catch(() => undefined);
    await his.close();
    const later = await friends.again(ann, 'Ann');
    const after = await later.group<string>('trip');
    expect(after.history.map(({ data }) => data)).toEqual(['hello', 'without Bob']);
    expect(trip.history.map(({ data }) => data)).not.toContain('without Bob');
  });

  test('keeps nothing if its user does not want that', async () => {
    const friends = new Friends();
    const [[ann, hers]] = await friends.group('Ann', 'Bob');
    const cat = await friends.node('Cat', { storeForFriends: false });
    await befriend(cat, ann);
    await hers.send('hello');
    const dan = await friends.node('Dan');
    await befriend(dan, ann);
    await next(hers.keepers$, ([keeper]) => keeper?.hasAll === true && keeper.unusedBy === undefined);
    expect(hers.keepers).toEqual([{ id: dan.id, name: 'Dan', hasAll: true }]);
  });
});
