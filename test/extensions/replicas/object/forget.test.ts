/** Blocking with `forget`, and the bound on strangers. */
import { expect, test } from '@jest/globals';
import { Timed } from '../../groups/support/timed.ts';
import { FORMS, wordsIn } from '../layer/forms.ts';
import { friends, numbered } from './friend.ts';
import { eventsOf } from './shared.ts';

const FORGET = { forget: true };
const SMALL = { node: { limits: { maxLogBytes: 100_000 } } };

test('forgetting takes calls out of segments and checkpoints, and an unblock brings them back', async () => {
  const [ann, bob, cat] = await friends(new Timed(), { hasSnapshot: true }, {}, { hops: 2 });
  await ann.add(...numbered('a', 700));
  await cat.add(...numbered('c', 400));
  await bob.befriend(ann, cat);
  await ann.do(ann.pals.block(cat.id));
  expect(ann.items.length).toBe(1_100);
  await ann.do(ann.pals.block(cat.id, FORGET));
  expect(ann.items).toEqual(numbered('a', 700));
  expect(ann.eventsNamed('forgotten')).toMatchObject([{ count: 400 }]);
  expect((await ann.start()).items).toEqual(numbered('a', 700));
  await ann.do(ann.pals.unblock(cat.id));
  await ann.do(ann.pals.block(cat.id));
  expect(ann.items).toEqual(bob.items);
});

test('own calls that fail without the forgotten ones are reported', async () => {
  const [ann, bob] = await friends(new Timed(), {}, {});
  await ann.befriend(bob);
  await bob.add('milk');
  await ann.do(ann.app.call.tick('milk'));
  await ann.do(ann.pals.block(bob.id, FORGET));
  expect(ann.eventsNamed('call-failed')).toMatchObject([{ calls: [{ method: 'tick', data: 'milk', isMine: true }] }]);
});

test('forgetting reaches an app that was closed, and the other devices', async () => {
  const world = new Timed();
  const [ann, bob] = await friends(world, {}, {});
  await ann.befriend(bob);
  await bob.add('advert');
  const [phone] = await friends(world, { node: { link: await ann.device.newLink() } });
  expect(phone.items).toEqual(['advert']);
  await ann.do(ann.app.close());
  await ann.do(ann.pals.block(bob.id, FORGET));
  expect([(await ann.start()).items, phone.items, phone.pals.forgotten()]).toEqual([[], [], [bob.id]]);
  await phone.do(phone.pals.unblock(bob.id));
  expect([ann.items, phone.items, ann.pals.forgotten()]).toEqual([['advert'], ['advert'], []]);
});

test('a friend who was offline gets no forgotten call, but one that this version cannot read', async () => {
  const [ann, bob, cat, dan] = await friends(new Timed(), { methods: { add: String } }, {}, { hops: 2 }, { hops: 2 });
  await ann.befriend(bob, cat, dan);
  await bob.device.stop();
  await cat.add('advert');
  await dan.do(dan.app.call.addOnce('newer'));
  await ann.do(ann.pals.block(cat.id, FORGET));
  expect((await bob.start()).items).toEqual(['newer']);
});

test('a restored device goes on forgetting', async () => {
  const world = new Timed();
  const [ann, bob] = await friends(world, {}, {});
  await ann.befriend(bob);
  await bob.add('advert');
  await ann.add('mine');
  await ann.do(ann.app.close());
  await ann.do(ann.pals.block(bob.id, FORGET));
  const [restored] = await friends(world, { node: { backup: await ann.device.node.me.backup() } });
  expect([restored.items, ann.pals.forgotten()]).toEqual([['mine'], [bob.id]]);
});

test('forgetting a friend who filled the log lets the waiting calls in', async () => {
  const [ann, bob, cat] = await friends(new Timed(), SMALL, {}, {});
  await ann.befriend(bob, cat);
  await bob.add(...numbered('b', 30, 5_000));
  await cat.add('waiting');
  expect(ann.items).not.toContain('waiting');
  expect(ann.eventsNamed('nearly-full')).toMatchObject([{ detail: { maxBytes: 100_000 } }]);
  await ann.do(ann.pals.block(bob.id, FORGET));
  expect(ann.items).toEqual(['waiting']);
  expect(ann.eventsNamed('complete')).toHaveLength(1);
});

test('a stranger leaves room for the user and for friends, and comes in once the limit allows', async () => {
  const [ann, bob, cat] = await friends(new Timed(), SMALL, {}, { hops: 2 });
  await bob.befriend(ann, cat);
  await cat.add(...numbered('c', 100, 1_000));
  expect((await ann.start()).eventsNamed('incomplete')).toHaveLength(1);
  await ann.add('mine'.padEnd(10_000));
  await bob.add('friend'.padEnd(10_000));
  expect(ann.items.slice(-2).map((item) => item.trim())).toEqual(['mine', 'friend']);
  expect((await ann.start({ node: {} })).items).toEqual(bob.items);
  expect(ann.eventsNamed('incomplete')).toEqual([]);
});

test.each(FORMS)('with %s, forgetting keeps the own changes that followed, also after a restart', async (form) => {
  const world = new Timed();
  const [ann, bob] = [await world.device('Ann'), await world.device('Bob')];
  const [hers, his, restarted] = [wordsIn(form), wordsIn(form, {}, ['advert']), wordsIn(form)];
  const forgotten = eventsOf(await world.until(ann.node.run('words', hers.agent)), 'forgotten');
  await world.until(bob.node.run('words', his.agent));
  await ann.befriend(bob);
  await world.settle();
  hers.add('mine');
  await world.settle();
  await world.until(ann.node.pals.block(bob.id, FORGET));
  await world.settle();
  expect([hers.all(), forgotten.length]).toEqual([['mine'], 1]);
  await ann.stop();
  await world.until((await ann.start()).node.run('words', restarted.agent));
  expect(restarted.all()).toEqual(['mine']);
  await world.until(ann.node.pals.unblock(bob.id));
  await world.settle();
  expect(restarted.all()).toEqual(['advert', 'mine']);
});
