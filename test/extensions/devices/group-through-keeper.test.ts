/** A user's two devices meet only at a keeper. */
import { expect, test } from '@jest/globals';
import { Timed } from '../groups/support/timed.ts';

async function circle(version?: 2 | 3) {
  const world = new Timed(version);
  const [laptop, cat] = [
    await world.device('Ann', { groupProtocol: version ?? 3 }),
    await world.device('Cat', { storeForFriends: true }),
  ];
  await cat.befriend(laptop);
  const phone = await laptop.link();
  await world.settle();
  await phone.stop();
  return { world, laptop, phone };
}

test.each([2, 3] as const)('the phone reads and writes a v%i group that the laptop has begun', async (version) => {
  const { world, laptop, phone } = await circle(version);
  await laptop.open();
  await laptop.say('buy stamps');
  await laptop.stop();
  await phone.start();
  await world.settle();
  await phone.open();
  await phone.say('and ink');
  expect(phone.texts).toEqual(['buy stamps', 'and ink']);
  await phone.stop();
  await laptop.start();
  await world.settle();
  expect(laptop.texts).toEqual(['buy stamps', 'and ink']);
});

test('the phone gets a group that the laptop has joined, while no member is online', async () => {
  const { world, laptop, phone } = await circle();
  const [bob] = await world.group('Bob');
  await laptop.join(bob);
  await bob.say('welcome');
  await bob.stop();
  await laptop.stop();
  await phone.start();
  await world.settle();
  await phone.open();
  expect([phone.texts, phone.people.length]).toEqual([['welcome'], 2]);
});

test('a phone that was removed while offline gets no later group', async () => {
  const { world, laptop, phone } = await circle();
  await world.until(laptop.node.me.remove(phone.id));
  await laptop.link();
  await laptop.open();
  await laptop.say('buy stamps');
  expect(laptop.trip.keepers).toMatchObject([{ hasAll: true }]);
  await laptop.stop();
  await phone.start();
  await world.settle();
  expect(phone.node.groups).toEqual([]);
});

test('after a key rotation, the phone gets the key once the laptop has visited the keeper again', async () => {
  const { world, laptop, phone } = await circle();
  await laptop.open();
  const bob = await (await world.device('Bob')).join(laptop);
  await laptop.say('before');
  await world.until(laptop.trip.remove(bob.id));
  await laptop.say('after');
  await bob.stop();
  await laptop.stop();
  for (const device of [phone, laptop]) {
    await device.start();
    await world.settle();
    await device.stop();
  }
  await phone.start();
  await world.settle();
  expect(phone.texts).toEqual(['before', 'after']);
});
