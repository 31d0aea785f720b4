/** The ends of items and the replies that were under way when a device was lost. */
import { expect, test } from '@jest/globals';
import '../../support/cheap-scrypt.ts';
import { defineMarks, type Backup } from '../../../src/index.ts';
import { addressed, Circles, eventsOf, FAMILY, offer } from './circles.ts';
import { DAY_MS, schemas, type Lender, type Setup } from './lenders.ts';

const NOBODY = { tell: { label: 'nobody' } };

async function withRelay(setup: Setup = { marks: addressed }) {
  const town = new Circles();
  await town.startRelay();
  const people = await town.household(setup);
  const backUp = (one: Lender) => town.until(one.node.me.backup());
  const lose = (one: Lender) => town.settle().then(() => town.stop(one));
  const remove = async (lost: Lender, by: Lender): Promise<Lender> => {
    await town.until(by.node.me.remove(lost.node.id));
    await town.pass(20_000);
    return by;
  };
  const further = (one: Lender, start: { backup: Backup } | { link: string }) =>
    town.lender(`New${one.name}`, { ...one.setup, node: { ...one.setup.node, ...start } });
  const restore = async (lost: Lender, backup: Backup) => remove(lost, await further(lost, { backup }));
  const link = async (one: Lender): Promise<Lender> => {
    const next = await further(one, { link: await town.until(one.node.me.link({ confirm: () => true })) });
    await town.pass(20_000);
    return Object.assign(next, { setup: one.setup });
  };
  return { ...people, backUp, lose, remove, restore, link };
}

test.each([1, 2])('a phone that `tell` bars gets the withdrawal of an item in its backup, after loss %i', async (n) => {
  const { town, ann, bob, cat, backUp, lose, restore } = await withRelay();
  // Otherwise Cat would bring it.
  await lose(cat);
  let phone = bob;
  if (n === 2) {
    const backup = await backUp(bob);
    await lose(bob);
    phone = await restore(bob, backup);
  }
  await ann.post('drill');
  await town.settle();
  const backup = await backUp(phone);
  await ann.app.withdraw('offer', 'drill');
  await town.until(ann.app.configure(NOBODY));
  await lose(phone);
  await lose(ann);
  const next = await restore({ ...phone, setup: bob.setup } as Lender, backup);
  expect(next.shown).toEqual(['drill']);
  await town.start(ann);
  await town.pass(30_000);
  expect(next.shown).toEqual([]);
});

test('a restored phone that has lost a label gets the end of the item for that label', async () => {
  const { town, ann, mum, backUp, lose, restore } = await withRelay();
  await offer(ann, 'ring', FAMILY);
  await town.settle();
  const backup = await backUp(mum);
  await town.until(ann.node.pals.part(mum.node.id, ['family']));
  await lose(mum);
  expect((await restore(mum, backup)).shown).toEqual([]);
});

test('a withdrawal passes a forwarder whose own keyed marks are short-lived, after it has barred the reader', async () => {
  const { town, ann, bob, cat } = await new Circles().household();
  await town.update(bob, { marks: defineMarks({ status: { ...schemas.offer, ttlMs: 3_600_000 } }) });
  await ann.post('drill');
  await town.settle();
  await town.until(bob.app.configure(NOBODY));
  await town.stop(ann, bob, cat);
  town.clock.advance(7 * DAY_MS);
  for (const one of [ann, bob, cat]) await town.start(one);
  await town.pass(30_000);
  expect(cat.shown).toEqual(['drill']);
  await ann.app.withdraw('offer', 'drill');
  await town.pass(30_000);
  expect(cat.shown).toEqual([]);
});

test.each([
  ['never knew it', 1],
  ['has known it', 0],
])('a linked device names the item of a former friend who %s %i times', async (friend, count) => {
  const { town, ann, bob, link } = await withRelay();
  await ann.post('drill');
  await town.settle();
  const drop = () => town.until(ann.node.pals.part(bob.node.id)).then(() => town.settle());
  if (friend === 'never knew it') await drop();
  const laptop = await link(bob);
  if (friend === 'has known it') await drop();
  await town.update(laptop, {});
  const event = { value: 'former-friend', detail: [laptop.item('drill').address] };
  expect(eventsOf(laptop, 'unrecovered').slice(-1)).toMatchObject(Array<object>(count).fill(event));
});

/** Ann's phone has answered Bob's item while he was away, and is lost. */
async function afterReply(setup?: Setup) {
  const world = await withRelay(setup);
  const { town, ann, bob, link, lose } = world;
  const laptop = await link(ann);
  await bob.post('drill');
  await town.pass(120_000);
  await lose(bob);
  await ann.app.reply(ann.item('drill').address, 'answer', 'Friday?');
  await town.pass(60_000);
  await lose(ann);
  return { ...world, laptop };
}

test('the removal of a linked phone repeats its reply, which friends no longer read from its outbox', async () => {
  const { town, ann, bob, laptop, remove } = await afterReply();
  await remove(ann, laptop);
  await town.stop(laptop);
  await town.start(bob);
  await town.pass(20_000);
  expect([bob.letters, eventsOf(laptop, 'evicted')]).toEqual([['Friday?'], []]);
});

test('under `pass`, the removal names that reply once', async () => {
  const { town, ann, laptop, remove } = await afterReply({ marks: addressed, pass: true });
  await remove(ann, laptop);
  await town.update(laptop, {});
  const detail = laptop.app.replies().map(({ address }) => address);
  expect(eventsOf(laptop, 'evicted')).toMatchObject([{ value: 'replies-of-lost-device', count: 1, detail }]);
});

test('a reply reaches a restored phone that `tell` bars', async () => {
  const { town, ann, bob, backUp, lose, restore } = await withRelay();
  await ann.post('drill');
  await town.settle();
  const backup = await backUp(ann);
  await lose(ann);
  await town.until(bob.app.configure(NOBODY));
  await bob.app.reply(bob.item('drill').address, 'answer', 'Friday?');
  await town.settle();
  expect((await restore(ann, backup)).letters).toEqual(['Friday?']);
});
