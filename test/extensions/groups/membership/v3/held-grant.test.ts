/** A removal keeps the app entries that a remaining member had accepted. */
import { expect, test } from '@jest/globals';
import { PREVIOUS, versionOf } from '../../../../support/version.ts';
import { addAt, itemsAt, listAt } from '../../support/list-app.ts';
import { Timed, type Device } from '../../support/timed.ts';
import { oldDevice } from '../../support/previous-release.ts';

/** `author` adds an item while `remover` is off, and goes off itself. So does everybody else, until after `remove`. */
async function unseen(world: Timed, remover: Device, author: Device, others: Device[], remove: () => Promise<unknown>) {
  await remover.stop();
  await addAt(world, author, 'unseen');
  for (const device of [author, ...others]) await device.stop();
  await remover.start();
  await world.until(remove());
  for (const device of others) await device.start();
}

test('two members who hold an entry keep it once, and the removed device adds nothing later', async () => {
  const world = new Timed();
  const [ann, bob, cat, dan] = await world.group('Ann', 'Bob', 'Cat', 'Dan');
  await unseen(world, ann, cat, [bob, dan], () => ann.trip.remove(cat.id));
  expect(await itemsAt(world, ann, bob, dan)).toEqual([['unseen'], ['unseen'], ['unseen']]);
  expect([bob.people, bob.eventNames]).toEqual([['Ann: 1', 'Bob: 1', 'Dan: 1'], []]);

  const atCat = await listAt(world, await cat.start({ transports: [], listen: false }));
  await atCat.add('too late');
  await cat.stop();
  await cat.start();
  await addAt(world, bob, 'secret');
  await ann.stop();
  expect(await itemsAt(world, await ann.start(), cat)).toEqual([
    ['unseen', 'secret'],
    expect.not.arrayContaining(['secret']),
  ]);
  expect(cat.eventNames).toContain('removed');
});

test.each([
  [false, ['unseen']],
  [true, []],
])('me.remove with revoke: %s leaves %j of a stolen laptop', async (revoke, items) => {
  const world = new Timed();
  const [ann, laptop] = await world.group('Ann', 'Bob');
  const phone = await laptop.link();
  await unseen(world, phone, laptop, [ann], () => phone.node.me.remove(laptop.id, { now: true, revoke }));
  expect(await itemsAt(world, ann, phone)).toEqual([items, items]);
});

test('the held calls of a later device keep their person', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  const phone = await cat.link();
  await cat.stop();
  await unseen(world, ann, phone, [bob], () => ann.trip.remove(cat.id));
  const atAnn = await listAt(world, ann);
  await world.settle();
  expect([atAnn.items, atAnn.callers]).toEqual([['unseen'], [cat.id]]);
});

test('the entries of somebody who leaves stay when a member who has not heard of that removes them', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await ann.stop();
  await addAt(world, cat, 'unseen');
  await world.until(cat.trip.leave());
  await bob.stop();
  await world.until((await ann.start()).trip.remove(cat.id));
  expect(await itemsAt(world, ann, await bob.start())).toEqual([['unseen'], ['unseen']]);
});

test('a held grant keeps the entries of a former reader, and revives none that a demotion made void', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await ann.stop();
  await addAt(world, cat, 'void');
  for (const device of [bob, cat]) await device.stop();
  await world.until((await ann.start()).trip.setRole(cat.id, 'reader'));
  for (const device of [bob, cat]) await device.start();
  await world.settle();
  await world.until(ann.trip.setRole(cat.id, 'member'));
  await world.settle();
  await unseen(world, ann, cat, [bob], () => ann.trip.remove(cat.id));
  expect(await itemsAt(world, ann, bob)).toEqual([['unseen'], ['unseen']]);
});

test.each(['first', 'later'])('a member on 0.12 agrees on the calls of a %s device', async (which) => {
  const world = new Timed();
  const { withGossip } = await versionOf(PREVIOUS);
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  const dan = await (await oldDevice(world, 'Dan')).join(ann);
  const author = which === 'first' ? cat : await cat.link();
  await unseen(world, ann, author, author === cat ? [dan, bob] : [dan, bob, cat], () => ann.trip.remove(cat.id));
  const atDan = await listAt(world, dan, withGossip);
  expect([...(await itemsAt(world, ann, bob)), atDan.items]).toEqual([['unseen'], ['unseen'], ['unseen']]);
  expect(dan.people).toEqual(ann.people);
});
