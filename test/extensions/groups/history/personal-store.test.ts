/** Read marks, receipts, mutes and take-backs belong to a person, on all devices. */
import { expect, test } from '@jest/globals';
import { Timed } from '../support/timed.ts';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';

test('a message that arrives late is unread, although it sorts before the last one read', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  await ann.stop();
  await bob.say('late');
  await bob.stop();
  await ann.start();
  for (const text of ['one', 'two']) await ann.say(text);
  await ann.trip.markRead();
  await bob.start();
  await world.settle();
  expect([ann.texts, ann.unread]).toEqual([['late', 'one', 'two'], ['late']]);
});

test('unread counts from the moment of joining, and survives a restart', async () => {
  const world = new Timed();
  const [ann] = await world.group('Ann');
  await ann.say('before');
  const bob = await (await world.device('Bob')).join(ann);
  await ann.say('after');
  await bob.stop();
  expect((await bob.start()).unread).toEqual(['after']);
});

test('the read position that 0.2 saved becomes marks by author', async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  for (const text of ['one', 'two', 'three']) await ann.say(text);
  const { shell } = implementationOf(bob.trip) as GroupHandle;
  const read = [shell.core.log.get(ann.id, 2)!.order, bob.trip.history[1]!.id];
  await world.until(shell.command((core) => core.save({ marks: undefined, read })));
  await bob.crash();
  expect((await bob.start()).unread).toEqual(['three']);
});

test('a new device knows what is read, and later marks reach a device that was off', async () => {
  const world = new Timed();
  const [laptop, bob] = await world.group('Ann', 'Bob');
  await bob.say('read');
  await laptop.trip.markRead();
  await bob.say('unread');
  const phone = await laptop.link();
  expect(phone.unread).toEqual(['unread']);
  await laptop.stop();
  await phone.trip.markRead();
  await laptop.start();
  await world.settle();
  expect(laptop.unread).toEqual([]);
});

test('a receipt reaches my other device while its sender is offline', async () => {
  const world = new Timed();
  const [laptop, bob] = await world.group('Ann', 'Bob');
  const phone = await laptop.link();
  await phone.stop();
  await laptop.say('at seven');
  await bob.stop();
  await phone.start();
  await world.settle();
  expect(phone.trip.history[0]!.reached).toEqual([bob.id]);
});

test('a mute holds on one device by default, and on all with everywhere, until it is lifted on any', async () => {
  const world = new Timed();
  const [laptop, bob] = await world.group('Ann', 'Bob');
  const phone = await laptop.link();
  const seen = async (change: Promise<void>): Promise<number[]> => {
    await change;
    await world.settle();
    return [laptop.texts.length, phone.texts.length];
  };
  await bob.say('noise');
  expect(await seen(laptop.trip.mute(bob.id))).toEqual([0, 1]);
  expect(await seen(laptop.trip.mute(bob.id, true, { everywhere: true }))).toEqual([0, 0]);
  expect(await seen(phone.trip.mute(bob.id, false))).toEqual([0, 1]);
  expect(await seen(phone.trip.mute(bob.id, false, { everywhere: true }))).toEqual([1, 1]);
});

test('an edit from a device that was off does not bring back a message that was taken back', async () => {
  const world = new Timed();
  const [laptop, bob] = await world.group('Ann', 'Bob');
  const phone = await laptop.link();
  await laptop.say('regretted');
  await phone.stop();
  await laptop.trip.takeBack(laptop.trip.history[0]!.id);
  await world.settle();
  for (const one of [laptop, bob]) await one.stop();
  await phone.start();
  await phone.trip.edit(phone.trip.history[0]!.id, 'regretted!');
  await bob.start();
  await phone.say('later');
  expect([bob.texts, phone.texts]).toEqual([['later'], ['later']]);
});

test('a full history drops a message together with the take-back of another device', async () => {
  const world = new Timed();
  const [laptop, bob] = await world.group('Ann', 'Bob');
  await bob.open({ retention: { messages: 5 } });
  const phone = await laptop.link();
  await laptop.say('regretted');
  await phone.trip.takeBack(phone.trip.history[0]!.id);
  for (const text of 'abcdef') await phone.say(text);
  expect(bob.texts).toEqual([...'bcdef']);
  await bob.stop();
  await bob.start();
  await world.settle();
  expect(bob.texts).toEqual([...'bcdef']);
});

test('a take-back that every full history has dropped still reaches a member who was away, and a newcomer', async () => {
  const world = new Timed();
  const [ann, bob, dan] = await world.group('Ann', 'Bob', 'Dan');
  for (const one of [ann, dan]) await one.open({ retention: { messages: 3 } });
  await ann.say('regretted');
  await bob.stop();
  await ann.trip.takeBack(ann.trip.history[0]!.id);
  // Ann evicts only what Dan has confirmed.
  for (const text of 'abcd') await ann.say(text);
  for (const one of [ann, dan]) await one.stop();
  for (const one of [ann, bob]) await one.start();
  await world.settle();
  await ann.stop();
  await bob.stop();
  const cat = await (await world.device('Cat')).join(await bob.start());
  expect([bob.texts, cat.texts]).toEqual([[...'bcd'], [...'bcd']]);
});

test('a removal whose author had not seen a take-back does not undo it', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  for (const text of ['regretted', 'stays']) await bob.say(text);
  await ann.stop();
  await bob.trip.takeBack(bob.trip.history[0]!.id);
  await world.settle();
  for (const one of [bob, cat]) await one.stop();
  await ann.start();
  await world.until(ann.trip.remove(bob.id));
  await cat.start();
  await world.settle();
  expect([ann.texts, cat.texts]).toEqual([['stays'], ['stays']]);
});

test('a take-back in a private group follows the copy that another device has brought along', async () => {
  const world = new Timed();
  const [[laptop], [bob]] = [await world.group('Ann'), await world.group('Bob')];
  const phone = await laptop.link();
  for (const text of ['regretted', 'stays']) await laptop.say(text);
  await laptop.stop();
  await phone.trip.takeBack(phone.trip.history[0]!.id);
  await phone.stop();
  await (await laptop.start()).join(bob);
  await phone.start();
  await world.settle();
  for (const { texts } of [laptop, phone, bob]) expect(texts).toEqual(['stays']);
});

test('joining again on one device marks nothing as read for a device that stayed', async () => {
  const world = new Timed();
  const [bob, laptop] = await world.group('Bob', 'Ann');
  const phone = await laptop.link();
  await world.until(laptop.trip.leave());
  await bob.say('unread');
  await laptop.join(bob);
  await world.settle();
  expect([laptop.unread, phone.unread]).toEqual([['unread'], ['unread']]);
});

test('a restored backup does not bring along a message that was taken back before its group was shared', async () => {
  const world = new Timed();
  const [[ann], [bob]] = [await world.group('Ann'), await world.group('Bob')];
  for (const text of ['regretted', 'stays']) await bob.say(text);
  const backup = await bob.node.me.backup();
  await bob.trip.takeBack(bob.trip.history[0]!.id);
  await bob.join(ann);
  const restored = await world.device('Bob', { backup });
  await world.settle();
  for (const { texts } of [ann, bob, restored]) expect(texts).toEqual(['stays']);
});

test('an edit in a private group follows the copy that another device has brought along', async () => {
  const world = new Timed();
  const [[laptop], [bob]] = [await world.group('Ann'), await world.group('Bob')];
  const phone = await laptop.link();
  await laptop.say('at six');
  await laptop.stop();
  await phone.trip.edit(phone.trip.history[0]!.id, 'at seven');
  await phone.stop();
  await (await laptop.start()).join(bob);
  await phone.start();
  await world.settle();
  for (const { texts } of [laptop, phone, bob]) expect(texts).toEqual(['at seven']);
});
