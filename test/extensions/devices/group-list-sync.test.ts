/** Groups that the devices of one person made or joined apart. */
import { expect, test } from '@jest/globals';
import { Timed } from '../groups/support/timed.ts';

/** Which of two groups gives way depends on their random ids, so a test needs several to see both cases. */
const NAMES = ['a', 'b', 'c', 'd', 'e', 'f'];

test.each(['accepted from', 'shared with', 'offered to'])(
  'private notes do not merge into a group of the same name that was %s a friend',
  async (how) => {
    const world = new Timed();
    const [laptop, bob] = [await world.device('Ann'), await world.device('Bob')];
    const phone = await laptop.link();
    await laptop.stop();
    for (const name of NAMES) await (await phone.node.group(name)).send('secret');
    await phone.stop();
    await laptop.start();
    const [from, to] = how === 'accepted from' ? [bob, laptop] : [laptop, bob];
    const links: string[] = [];
    for (const name of NAMES) links.push(await (await from.node.group(name)).invite());
    const accept = async (): Promise<void> => {
      for (const link of links) await world.until(to.node.accept(link));
    };
    if (how !== 'offered to') await accept();
    await phone.start();
    await world.settle();
    if (how === 'offered to') await accept();
    await world.settle();
    for (const name of NAMES) {
      expect((await bob.node.group(name)).history).toEqual([]);
      expect((await laptop.node.group(`${name}-2`)).history.map(({ data }) => data)).toEqual(['secret']);
    }
  },
);

test('private groups of three devices merge, with each message once', async () => {
  const world = new Timed();
  const laptop = await world.device('Ann');
  const [phone, tablet] = [await laptop.link(), await laptop.link()];
  await tablet.stop();
  for (const name of NAMES) await (await laptop.node.group(name)).send('laptop');
  await world.settle();
  for (const one of [laptop, phone]) await one.stop();
  await tablet.start();
  for (const name of NAMES) await (await tablet.node.group(name)).send('tablet');
  for (const one of [laptop, phone]) await one.start();
  await world.settle();
  for (const { node } of [laptop, phone, tablet]) {
    expect(node.groups).toEqual(NAMES);
    for (const name of NAMES)
      expect((await node.group(name)).history.map(({ data }) => data).sort()).toEqual(['laptop', 'tablet']);
  }
});

test('accepting a link under the name of a private group brings it along on all devices', async () => {
  const world = new Timed();
  const [[laptop], [bob]] = [await world.group('Ann'), await world.group('Bob')];
  const phone = await laptop.link();
  await laptop.say('laptop');
  await phone.say('phone');
  await laptop.join(bob);
  await world.settle();
  expect([phone.node.groups, phone.node.me.hidden, bob.people]).toEqual([['trip'], [], ['Ann: 2', 'Bob: 1']]);
  for (const { texts } of [laptop, phone, bob]) expect(texts).toEqual(['laptop', 'phone']);
});

test('devices that joined a group separately become one person', async () => {
  const world = new Timed();
  const [bob, cat] = await world.group('Bob', 'Cat');
  const laptop = await world.device('Ann');
  const phone = await laptop.link();
  for (const one of [phone, cat]) await one.stop();
  await (await laptop.join(bob)).say('laptop');
  for (const one of [laptop, bob]) await one.stop();
  for (const one of [phone, cat]) await one.start();
  await phone.join(cat);
  for (const one of [laptop, bob]) await one.start();
  await world.settle();
  expect([cat.people, phone.trip.history[0]!.from.me]).toEqual([['Ann: 2', 'Bob: 1', 'Cat: 1'], true]);
  await world.until(bob.trip.remove(bob.trip.history[0]!.from.id));
  await bob.say('without Ann');
  expect([laptop.texts, phone.texts]).toEqual([['laptop'], ['laptop']]);
});

test('a link works on a device whose clock is two hours ahead', async () => {
  const world = new Timed();
  const laptop = await world.device('Ann');
  const { now, after } = world.time.clockOf(0);
  const phone = await world.device('Ann', {
    link: await laptop.newLink(),
    clock: { now: () => now() + 7_200_000, after },
  });
  expect(phone.node.me.devices).toHaveLength(2);
});

test('a device that was off does not let in again one that was linked and removed meanwhile', async () => {
  const world = new Timed();
  const [bob, laptop] = await world.group('Bob', 'Ann');
  const old = await laptop.link();
  await old.stop();
  const phone = await laptop.link();
  await world.until(laptop.trip.remove(phone.id));
  await world.settle();
  // Only the list of devices reaches the old one, and not the group's log.
  for (const one of [bob, phone]) await one.stop();
  await world.until(laptop.trip.close());
  await old.start();
  await world.settle();
  expect(old.people).toEqual(['Ann: 3', 'Bob: 1']);
  await bob.start();
  await world.settle();
  await phone.start();
  await bob.say('not for the phone');
  expect([bob.people, phone.texts]).toEqual([['Ann: 2', 'Bob: 1'], []]);
});

test('a merge of private groups prunes no message that the retention of the app allows', async () => {
  const world = new Timed();
  const laptop = await world.device('Ann');
  const phone = await laptop.link();
  const options = { retention: { bytes: 30 * 2 ** 20 } };
  await phone.stop();
  const write = async ({ node }: typeof phone): Promise<void> => {
    const notes = await node.group('notes', options);
    for (let i = 0; i < 9; i += 1) await notes.send(`${node.id} ${i} ${'x'.repeat(1_000_000)}`);
  };
  await write(laptop);
  await laptop.stop();
  await phone.start();
  await write(phone);
  await laptop.start();
  await laptop.node.group('notes', options);
  await world.settle();
  for (const { node } of [laptop, phone]) expect((await node.group('notes')).history.length).toBe(18);
});
