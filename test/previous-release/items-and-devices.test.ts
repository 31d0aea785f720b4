/** The defaults of items, devices and backups, with the previous release as the friend or the other device. */
import { randomBytes } from 'node:crypto';
import { describe, expect, jest, test } from '@jest/globals';
import * as z from 'zod';
import { KEEPER_STORE_LIMITS } from '../../src/extensions/keepers/server/keeper-agent.ts';
import { KeeperStores } from '../../src/extensions/keepers/server/keeper-stores.ts';
import { chatOf, textOf, type Post } from './apps.ts';
import { BOTH_ROLES, MixedNetwork, printed, today, type Device } from './mixed-network.ts';

const [, , previous] = BOTH_ROLES[0]!;

async function household(ofLaptop = previous, ofPhone = today) {
  const network = new MixedNetwork();
  const [laptop, bob] = [await network.device(ofLaptop, 'Ann'), await network.device(previous, 'Bob')];
  await network.befriend(laptop, bob);
  const link = await network.until(laptop.node.me.link({ confirm: () => true }));
  const phone = await network.device(ofPhone, 'phone', { link });
  await network.settle();
  return { network, laptop, phone, bob };
}

const takeProblems = ({ problems }: Device): readonly string[] => problems.splice(0).map(({ name }) => name);

test('an edit keeps a field that only the other device and the friend declare', async () => {
  const { network, laptop, phone, bob } = await household();
  const schema = z.object({ id: z.string(), what: z.string(), price: z.number().optional() });
  const priced = (device: Device) => {
    const marks = device.release.defineMarks({ offer: { schema, signed: true, key: 'id', ttlMs: 86_400_000 } });
    return device.run('chat', device.release.withGossip({}, { marks }));
  };
  const [onLaptop, atBob, onPhone] = [await priced(laptop), await priced(bob), await chatOf(phone)];
  await network.settle(onLaptop.publish('offer', { id: 'tent', what: 'tent', price: 5 }));
  await network.settle(onPhone.offer('tent', 'taken'));
  expect(atBob.items('offer').map(({ data }) => data)).toEqual([{ id: 'tent', what: 'taken', price: 5 }]);
});

describe.each(BOTH_ROLES)('a friend on %s whose app has no keyed mark', (_, ofBob, ofOthers) => {
  test('leaves no reader with a withdrawn item', async () => {
    const network = new MixedNetwork();
    const [ann, bob] = [await network.device(ofOthers, 'Ann'), await network.device(ofBob, 'Bob')];
    const cat = await network.device(ofOthers, 'Cat');
    for (const other of [ann, cat]) await network.befriend(bob, other);
    const [anns, cats] = [await chatOf(ann, { hops: 2 }), await chatOf(cat, { hops: 2 })];
    await bob.run('chat', ofBob.withGossip({}, { marks: ofBob.defineMarks({ line: z.string() }), hops: 2 }));
    await network.settle(anns.offer('tent'));
    expect(cats.offers()).toEqual(ofBob === today ? {} : { tent: 'tent' });
    await network.settle(anns.app.withdraw('offer', 'tent'));
    expect([cats.offers(), takeProblems(bob).includes('dropped')]).toEqual([{}, ofBob === today]);
    printed.splice(0);
  });
});

test("today's device keeps its label when the other overwrites it, but not past the end of the friendship", async () => {
  const { network, laptop, phone, bob } = await household();
  // Bob's keeper would bring the writes together early.
  await bob.stop();
  const apart = async (onPhone: () => Promise<unknown>, ...onLaptop: readonly (() => Promise<unknown>)[]) => {
    await laptop.stop();
    await network.settle(onPhone());
    await phone.stop();
    await laptop.start();
    for (const act of onLaptop) await network.settle(act());
    await phone.start();
    await network.settle();
    return [laptop, phone].map(({ node }) => node.pals.lists().toSorted().join());
  };
  const label =
    (device: Device, ...labels: string[]) =>
    () =>
      device.node.pals.meet(bob.id, labels);
  // The second write wins in the map, whichever id is lower.
  expect(await apart(label(phone, 'family'), label(laptop, 'a'), label(laptop, 'b'))).toEqual([
    'a,b,family',
    'a,b,family',
  ]);
  expect(await apart(label(phone), () => laptop.node.pals.part(bob.id), label(laptop))).toEqual(['', '']);
});

test("a device from the previous release's backup is silent until that release's other device brings a block", async () => {
  const { network, laptop, phone, bob } = await household(previous, previous);
  const [, atBob] = [await chatOf(laptop), await chatOf(bob)];
  const backup = await laptop.node.me.backup();
  await network.settle(phone.node.pals.block(bob.id));
  for (const device of [laptop, phone]) await device.stop();
  const next = await network.device(today, 'next', { backup });
  await network.settle((await chatOf(next)).say('my address'));
  expect([atBob.got, takeProblems(next), printed.splice(0).length > 0]).toEqual([
    [],
    ['unrecovered', 'unrecovered'],
    true,
  ]);
  await phone.start();
  await network.settle();
  expect([atBob.got, next.node.me.restored?.isConfirmed]).toEqual([[], true]);
  await next.stop();
  expect([takeProblems(next), printed.splice(0).length]).toEqual([['stranded'], expect.anything()]);
});

test("a backup fetches a document that only the previous release's device has", async () => {
  const { network, laptop, phone, bob } = await household();
  // His keeper would have it, too.
  await bob.stop();
  textOf(laptop, await laptop.group<Post>('notes')).insert(0, 'thesis');
  await network.settle();
  const backup = await network.until(phone.node.me.backup());
  for (const device of [laptop, phone]) await device.stop();
  const next = await network.device(today, 'next', { backup });
  const text = textOf(next, await next.group<Post>('notes'));
  await network.settle();
  expect(String(text)).toBe('thesis');
});

test('an evicted item returns from a friend on the previous release', async () => {
  const network = new MixedNetwork();
  const ann = await network.device(previous, 'Ann');
  const bob = await network.device(today, 'Bob', { limits: { maxSavedBytes: 50_000 } });
  await network.befriend(ann, bob);
  const [anns, bobs] = [await chatOf(ann), await chatOf(bob)];
  for (const id of 'abc') await network.settle(anns.offer(id, id.repeat(20_000)));
  await network.settle(anns.app.withdraw('offer', 'c'));
  expect([Object.keys(bobs.offers()), takeProblems(bob), printed.splice(0).length]).toEqual([['b'], ['evicted'], 1]);
  await ann.stop();
  await chatOf(await ann.start());
  await network.settle();
  expect(Object.keys(bobs.offers())).toEqual(['a', 'b']);
});

test("a friend's full keeper refuses a member on the previous release, and serves what it has confirmed", async () => {
  const network = new MixedNetwork();
  const [ann, bob] = [await network.device(previous, 'Ann'), await network.device(previous, 'Bob')];
  const home = await ann.group('home');
  await bob.accept(await network.until(home.invite()));
  const put = jest.spyOn(KeeperStores.prototype, 'put');
  const cat = await network.device(today, 'Cat', { storeForFriends: true });
  await network.befriend(cat, ann);
  await bob.stop();
  const first = randomBytes(15_000).toString('hex');
  await network.settle(home.send(first));
  expect(home.keepers).toMatchObject([{ hasAll: true }]);
  // Another group of Ann takes all but 10 kB.
  const stores = put.mock.contexts.at(-1) as KeeperStores;
  const [item, summary] = [new Uint8Array(KEEPER_STORE_LIMITS.maxBytes - stores.bytes - 10_000), new Uint8Array(0)];
  stores.put(
    ann.id,
    () => true,
    { shelf: 'other', chain: 'log', after: '', item, summary, mark: '', whole: 0 },
    'tip',
    0,
  );
  await network.settle(home.send(randomBytes(15_000).toString('hex')));
  expect([home.keepers, stores.after('other', 'log', 0)]).toMatchObject([[{ hasAll: false, isFull: true }], [1]]);
  await ann.stop();
  const back = await (await bob.start()).group('home');
  await network.settle();
  expect(back.history.map(({ data }) => data === first)).toEqual([true]);
});
