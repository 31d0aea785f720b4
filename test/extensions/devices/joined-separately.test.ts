/** A lost device that is, or once was, another person in a group than the device that removes it. */
import { expect, test } from '@jest/globals';
import { Timed } from '../groups/support/timed.ts';

test.each([0, 1])('either of two devices who joined before they were linked removes the other: %i', async (i) => {
  const world = new Timed();
  const [bob] = await world.group('Bob');
  const devices = [await world.device('Ann'), await world.device('Ann')] as const;
  for (const device of devices) await device.join(bob);
  await devices[1].stop();
  await devices[1].start({ link: await devices[0].newLink() });
  await world.settle(6_000);
  expect(bob.people).toEqual(['Ann: 2', 'Bob: 1']);

  const [lost, kept] = [devices[i]!, devices[1 - i]!];
  expect(await world.until(kept.node.me.remove(lost.id))).toEqual([]);
  await world.settle();
  await bob.say('after');
  expect([bob.people, lost.texts, kept.texts]).toEqual([['Ann: 1', 'Bob: 1'], [], ['after']]);
});

test.each([0, 1])('after one has left and rejoined, either device removes the other: %i', async (i) => {
  const world = new Timed();
  const [bob, cat] = await world.group('Bob', 'Cat');
  const laptop = await (await world.device('Ann')).join(bob);
  const phone = await laptop.link();
  await world.until(laptop.trip.leave());
  await laptop.join(cat);
  await world.settle();

  const [lost, kept] = i === 0 ? [laptop, phone] : [phone, laptop];
  expect(await world.until(kept.node.me.remove(lost.id))).toEqual([]);
  await world.settle();
  await bob.say('after');
  expect([bob.people, lost.texts, kept.texts]).toEqual([['Ann: 1', 'Bob: 1', 'Cat: 1'], [], ['after']]);
});

test.each([2, 3] as const)(
  'under v%i, the inviter removes a device that was lost before its sibling joined',
  async (v) => {
    const world = new Timed(v);
    const [bob, phone] = await world.group('Bob', 'Ann');
    const laptop = await phone.link();
    await world.until(laptop.trip.leave());
    await world.settle();
    await phone.stop();
    await laptop.join(bob);

    expect(await world.until(laptop.node.me.remove(phone.id))).toMatchObject([{ group: 'trip', devices: [phone.id] }]);
    await world.settle();
    await phone.start();
    await bob.say('after');
    expect([bob.people, phone.texts, laptop.texts]).toEqual([['Ann: 1', 'Bob: 1'], [], ['after']]);
  },
);
