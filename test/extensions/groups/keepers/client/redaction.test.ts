/** Content that was taken back leaves the keepers. The tests decrypt what a keeper holds, as any member could. */
import { createHash } from 'node:crypto';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { chainWith } from '../../../../../src/extensions/groups/keys/keeper-store-keys.ts';
import * as current from '../../../../../src/index.ts';
import type { Group, HearsayNode } from '../../../../../src/index.ts';
import { nodeLimits } from '../../../../../src/base/limits.ts';
import { dataIn } from '../../../../../src/marks/payload-cbor-codec.ts';
import type { StoreLocation } from '../../../../../src/store/database/open-database.ts';
import { openStore } from '../../../../../src/store/open-store.ts';
import { befriend, next } from '../../../../support/nodes.ts';
import { filesWith } from '../../../../support/raw-files.ts';
import { Timed, type Device } from '../../support/timed.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-redaction-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const SECRET = createHash('sha256').update('secret').digest('base64');

/** The values of all agents whose keys begin like this. */
async function savedIn(location: StoreLocation, prefix: string): Promise<readonly Uint8Array[]> {
  const store = await openStore(location, nodeLimits(), Date.now);
  const states = await Promise.all(store.agents.map((agent) => store.readAgent(agent)));
  await store.close();
  return states.flatMap((state) => [...state!.saved].flatMap(([key, value]) => (key.startsWith(prefix) ? value : [])));
}

/** The items of a keeper in which the uploader's keys reveal the secret. */
async function revealing(keeper: StoreLocation, uploader: StoreLocation): Promise<readonly Uint8Array[]> {
  const spans = await savedIn(uploader, 'keeper-uploads/');
  const chains = spans.map((span) => chainWith((dataIn(span) as { key: Uint8Array }).key));
  expect(chains).not.toEqual([]);
  const items = await savedIn(keeper, 'item/');
  return items.filter((item) => chains.some((chain) => Buffer.from(chain.open(item) ?? []).includes(SECRET)));
}

/** Ann, Bob and Dan are in a group, for which Cat keeps. Only Ann and Cat are online. */
async function circle() {
  const world = new Timed();
  const [ann, bob, dan] = await world.group('Ann', 'Bob', 'Dan');
  const cat = await world.device('Cat', { storeForFriends: true });
  for (const member of [ann, bob, dan]) await member.befriend(cat);
  await ann.say('hello');
  for (const member of [bob, dan]) await member.stop();
  const copies = async (uploader: Device = ann): Promise<number> => {
    const stores = [];
    for (const device of [uploader, cat]) stores.push(await device.stop().then(() => device.copyOfStore()));
    await cat.start({ storeForFriends: true });
    return (await revealing({ level: stores[1]! }, { level: stores[0]! })).length;
  };
  const visit = async (...devices: readonly Device[]): Promise<void> => {
    for (const device of devices) await device.start();
    await world.settle();
  };
  const takeBack = async (): Promise<void> => {
    await world.until(ann.trip.takeBack(ann.trip.history.find(({ data }) => String(data).includes(SECRET))!.id));
    await world.settle();
  };
  return { world, ann, bob, dan, cat, copies, visit, takeBack };
}

test.each([
  { size: 'a short text', text: SECRET, items: 1 },
  { size: 'a text in several items', text: `${SECRET}${' '.repeat(70_000)}${SECRET}`, items: 2 },
])('$size leaves the keeper, and an absent member still reads the chain', async ({ text, items }) => {
  const { ann, bob, copies, visit, takeBack } = await circle();
  for (const one of ['before', text, 'after']) await ann.say(one);
  expect(await copies()).toBe(items);
  await visit(ann);
  await takeBack();
  expect(await copies()).toBe(0);
  await visit(bob);
  expect([bob.texts, bob.eventNames.includes('keeper')]).toEqual([['hello', 'before', 'after'], false]);
  expect(bob.trip.keepers).toMatchObject([{ hasAll: true }]);
});

test('messages in the same item stay, also if the uploader has pruned them', async () => {
  const { world, ann, bob, cat, copies, visit, takeBack } = await circle();
  await cat.stop();
  for (const text of ['one', 'two', SECRET, 'three']) await ann.say(text);
  await cat.start({ storeForFriends: true });
  await world.settle(120_000);
  expect(await copies()).toBe(1);
  await visit(ann);
  await ann.open({ retention: { messages: 3 } });
  await takeBack();
  expect(ann.texts).not.toContain('one');
  expect(await copies()).toBe(0);
  await visit(bob);
  expect(bob.texts).toEqual(['hello', 'one', 'two', 'three']);
});

test('a text leaves a closed store, although the keeper was offline and the author has restarted since', async () => {
  const { world, ann, bob, dan, cat, copies, visit, takeBack } = await circle();
  await ann.say(SECRET);
  await ann.say('after');
  await world.until(ann.trip.remove(dan.id));
  await world.settle();
  await cat.stop();
  await takeBack();
  expect(await copies()).toBe(1);
  await visit(ann);
  expect(await copies()).toBe(0);
  await visit(bob);
  expect(bob.texts).toEqual(['hello', 'after']);
});

test('a member who uploaded the text of another redacts it when the take-back reaches it', async () => {
  const { world, ann, bob, cat, copies, visit, takeBack } = await circle();
  await cat.stop();
  await visit(bob);
  await ann.say(SECRET);
  await ann.stop();
  await cat.start({ storeForFriends: true });
  await world.settle(120_000);
  expect(await copies(bob)).toBe(1);
  await visit(ann);
  await takeBack();
  await ann.stop();
  await visit(bob);
  expect(await copies(bob)).toBe(0);
});

/** Ann sends the secret while Bob is offline. Only Bob is a friend of the keeper Cat, unless `isFriend`. */
async function pair(isFriend: boolean = true) {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const cat = await world.device('Cat', { storeForFriends: true });
  for (const member of isFriend ? [ann, bob] : [bob]) await member.befriend(cat);
  await bob.say('hello');
  await bob.stop();
  for (const text of [SECRET, 'after']) await ann.say(text);
  const removeBob = (): Promise<void> => world.until(ann.trip.remove(bob.id)).then(() => world.settle());
  const takeBack = (): Promise<unknown> => world.until(ann.trip.takeBack(ann.trip.history[1]!.id));
  /** The texts that Bob has after he has met only the keeper. */
  const bobReads = async (): Promise<unknown[]> => {
    await ann.stop();
    await bob.start();
    await world.settle();
    return bob.texts;
  };
  return { world, ann, cat, removeBob, takeBack, bobReads };
}

test.each([true, false])('the last member redacts a text (a friend of the keeper: %s)', async (isFriend) => {
  const { world, ann, removeBob, takeBack, bobReads } = await pair(isFriend);
  await removeBob();
  await takeBack();
  await world.settle();
  expect(ann.trip.keepers).toEqual([]);
  expect(await bobReads()).toEqual(['hello', 'after']);
});

test.each([true, false])('the last member redacts after a restart (a friend of the keeper: %s)', async (isFriend) => {
  const { world, ann, cat, removeBob, takeBack, bobReads } = await pair(isFriend);
  await removeBob();
  await cat.stop();
  await takeBack();
  await ann.stop();
  await cat.start({ storeForFriends: true });
  await ann.start();
  await world.settle();
  expect(await bobReads()).toEqual(['hello', 'after']);
});

test('the last member redacts a text although it leaves right after the take-back', async () => {
  const { world, ann, removeBob, takeBack, bobReads } = await pair();
  await removeBob();
  await takeBack();
  await world.until(ann.trip.leave());
  expect(await bobReads()).toEqual(['hello', 'after']);
});

test('a member who leaves is warned of an offline keeper that still has a taken-back text', async () => {
  const { world, ann, cat, takeBack } = await pair();
  await cat.stop();
  await takeBack();
  await world.until(ann.trip.leave());
  expect(ann.events).toContainEqual(expect.objectContaining({ name: 'keeper', person: cat.id }));
});

test('a text leaves a keeper that the group dropped when its only friend was removed', async () => {
  const { world, ann, removeBob, takeBack, bobReads } = await pair(false);
  await (await world.device('Dan')).join(ann);
  await removeBob();
  expect(ann.trip.keepers).toEqual([]);
  await takeBack();
  await world.settle();
  expect(await bobReads()).toEqual(['hello', 'after']);
});

test('a text leaves a keeper that has since joined the group', async () => {
  const { world, ann, cat, copies, takeBack } = await circle();
  await ann.say(SECRET);
  await cat.join(ann);
  await world.settle();
  await takeBack();
  expect(await copies()).toBe(0);
});

/** Real directories. Ann sends the secret, lets Cat keep it, and takes it back after a restart of both. */
async function takeBackOnDisk() {
  const network = new current.MemoryNetwork();
  const dirs = mkdtempSync(join(root, 'devices-'));
  const start = (name: string): Promise<HearsayNode> =>
    current.createNode({
      dir: join(dirs, name),
      name,
      transports: [network.transport(name)],
      listen: `memory://${name}`,
    });
  const hasAll = (group: Group): Promise<unknown> => next(group.keepers$, ([keeper]) => keeper?.hasAll === true);
  const left = (): Promise<readonly Uint8Array[]> => {
    // Opening the keeper's own directory would compact it.
    const dir = mkdtempSync(join(root, 'copy-'));
    cpSync(join(dirs, 'cat'), dir, { recursive: true });
    return revealing({ dir }, { dir: join(dirs, 'ann') });
  };
  const visit = async (act: (group: Group, node: HearsayNode[]) => Promise<unknown>) => {
    const nodes = [await start('cat'), await start('ann'), await start('bob')];
    const trip = await nodes[1]!.group('trip');
    await act(trip, nodes);
    await hasAll(trip);
    for (const node of nodes) await node.close();
  };
  await visit(async (trip, [cat, ann, bob]) => {
    const his = await bob!.accept(await trip.invite(), { as: 'trip' });
    await trip.send(SECRET);
    await next(his.history$, (messages) => messages.length === 1);
    await befriend(cat!, ann!);
  });
  const [item] = await left();
  const ciphertext = item!.subarray(0, 48);
  expect([filesWith(dirs, SECRET), filesWith(dirs, ciphertext)]).not.toContainEqual([]);
  await visit(async (trip, [, , bob]) => {
    const his = await bob!.group('trip');
    await hasAll(trip);
    await trip.takeBack(trip.history[0]!.id);
    await next(his.history$, (messages) => messages.length === 0);
  });
  return { left, rawFiles: () => [...filesWith(dirs, SECRET), ...filesWith(dirs, ciphertext)] };
}

test('a text that was taken back is in no raw file of the members or the keeper', async () => {
  const { left, rawFiles } = await takeBackOnDisk();
  expect([rawFiles(), await left()]).toEqual([[], []]);
});
