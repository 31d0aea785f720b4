/** A removal keeps the messages and app entries that a remaining member had accepted. */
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
  await unseen(world, phone, laptop, [ann], () => phone.node.me.remove(laptop.id, { revoke }));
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
  await world.until((await ann.start()).trip.setRole(cat.id, 'reader', { force: true }));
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

test.each([
  [false, ['mat']],
  [true, []],
])(
  'a removal with revoke: %s leaves %j of the chat that a member had read, also beside 0.12',
  async (revoke, texts) => {
    const world = new Timed();
    const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
    const dan = await (await oldDevice(world, 'Dan')).join(ann);
    await ann.stop();
    await cat.say('mat');
    for (const device of [bob, cat, dan]) await device.stop();
    await world.until((await ann.start()).trip.remove(cat.id, { revoke }));
    for (const device of [bob, dan]) await device.start();
    await world.settle();
    expect([ann.texts, bob.texts, dan.texts]).toEqual([texts, texts, texts]);
    expect([ann.eventNames, dan.people]).toEqual([revoke ? ['unheard'] : [], ann.people]);
  },
);

test.each([
  [false, ['Dan: booked']],
  [true, []],
])(
  "with revoke: %s, a removed member's unseen newcomer goes, and leaves %j, also beside 0.12",
  async (revoke, lines) => {
    const world = new Timed();
    const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
    const eve = await (await oldDevice(world, 'Eve')).join(ann);
    await ann.stop();
    const dan = await (await world.device('Dan')).join(cat);
    await dan.say('booked');
    for (const device of [bob, cat, dan, eve]) await device.stop();
    await world.until((await ann.start()).trip.remove(cat.id, { revoke }));
    for (const device of [bob, eve]) await device.start();
    await world.settle();
    await (await dan.start()).say('still here');
    await bob.say('secret');
    for (const { trip, people } of [ann, bob, eve]) {
      expect(trip.history.map(({ from, data }) => `${from.name}: ${data}`)).toEqual([...lines, 'Bob: secret']);
      expect(people).toEqual(['Ann: 1', 'Bob: 1', 'Eve: 1']);
    }
    expect([dan.texts.includes('secret'), dan.eventNames.includes('removed')]).toEqual([false, true]);
  },
);

test('a lost device goes at once, although a member who may not invite is away', async () => {
  const world = new Timed();
  const [laptop, bob] = await world.group('Ann', 'Bob');
  const phone = await laptop.link();
  await world.until(laptop.trip.setInviters('admins'));
  for (const device of [bob, phone]) await device.stop();
  await world.settle();
  expect(await world.until(laptop.node.me.remove(phone.id))).toEqual([]);
  expect([laptop.people, laptop.eventNames]).toEqual([['Ann: 1', 'Bob: 1'], ['unheard']]);
});

test('now is refused with its reason', async () => {
  const [ann, bob] = await new Timed().group('Ann', 'Bob');
  const now = { now: true } as never;
  const { trip, node } = ann;
  for (const call of [
    trip.remove(bob.id, now),
    node.me.remove(bob.id, now),
    trip.setRole(bob.id, 'reader', now),
    trip.leave(now),
  ])
    await expect(call).rejects.toThrow('Expected `now` to be left out, since');
});
