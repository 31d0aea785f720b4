/** An object among friends gets every call that it is due, and no other. */
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import * as z from 'zod';
import { withGossip } from '../../../../src/index.ts';
import { Exchange } from '../../../../src/runtime/exchange/exchange.ts';
import { Timed } from '../../groups/support/timed.ts';
import { friends, numbered } from './friend.ts';
import { List } from './shared.ts';

const TWO = { hops: 2 };
/** Stands in for weeks: the node soon forgets ids and rumors. */
const AGEING = { limits: { maxSeen: 100, maxPayloadWindowBytes: 65_536 } };

afterEach(() => void jest.restoreAllMocks());

describe('paging', () => {
  test('a reconnect offers nothing that the cursor covers', async () => {
    const [ann, bob] = await friends(new Timed(), {}, {});
    await ann.add(...numbered('a', 600));
    await ann.befriend(bob);
    await bob.start();
    expect(bob.device.node.metrics().sentBytes).toBeLessThan(8_192);
    const offers = jest.spyOn(Exchange.prototype, 'firstAnswer');
    await ann.start();
    await bob.start();
    expect(offers.mock.calls.length).toBe(0);
    await bob.device.stop();
    await ann.add('new');
    await bob.start();
    expect(bob.items).toEqual(ann.items);
    expect(offers.mock.calls.length).toBeLessThan(256);
  });

  test('calls that came live are offered neither again nor back, except the newest', async () => {
    const [ann, bob] = await friends(new Timed(), {}, {});
    await ann.befriend(bob);
    const offers = jest.spyOn(Exchange.prototype, 'firstAnswer');
    await ann.add(...numbered('a', 600));
    await bob.start();
    expect(bob.items).toEqual(ann.items);
    expect(offers.mock.calls.length).toBe(2 * (600 % 256));
  });

  test('a newcomer gets a log that is far larger than the queue for one subscriber', async () => {
    const [ann, bob] = await friends(new Timed(), { node: { limits: { maxQueuedBytes: 100_000 } } }, {});
    await ann.add(...numbered('a', 100, 10_000));
    await ann.befriend(bob);
    expect(bob.items.length).toBe(100);
    expect(ann.eventsNamed('slow-reader')).toEqual([]);
  });

  test('pages that sort into the past share their rollbacks', async () => {
    const world = new Timed();
    const [ann, bob] = await friends(world, { node: { limits: { maxQueuedBytes: 40_000 } } }, {});
    await ann.add(...numbered('a', 400));
    await bob.add(...numbered('b', 400));
    await ann.befriend(bob);
    expect(bob.items).toEqual(ann.items);
    expect(bob.list.adds).toBeLessThanOrEqual(3 * 800);
  });
});

describe('calls arrive without a restart of their sender', () => {
  test('after an unblock, also through a friend and from behind a cursor', async () => {
    const [ann, bob, cat] = await friends(new Timed(), TWO, TWO, TWO);
    await bob.befriend(ann, cat);
    await ann.do(ann.pals.block(cat.id));
    await cat.add(...numbered('c', 330));
    await ann.start();
    await cat.add('live');
    expect(ann.items).toEqual([]);
    await ann.do(ann.pals.unblock(cat.id));
    expect(ann.items).toEqual(cat.items);
    expect((await ann.start()).items).toEqual(cat.items);
  });

  test('after the sender has unblocked their author', async () => {
    const [ann, bob, cat] = await friends(new Timed(), TWO, TWO, TWO);
    await bob.befriend(ann, cat);
    await ann.device.stop();
    await cat.add(...numbered('c', 330));
    await bob.do(bob.pals.block(cat.id));
    expect((await ann.start()).items).toEqual([]);
    await bob.do(bob.pals.unblock(cat.id));
    expect(ann.items).toEqual(cat.items);
  });

  test('after an update that widens a schema, with the author gone, and travel on only then', async () => {
    const [ann, bob, cat] = await friends(new Timed(), TWO, { methods: { add: z.literal('old') } }, {});
    await bob.befriend(ann, cat);
    await ann.add('new', 'old');
    await ann.device.stop();
    await bob.start();
    expect([bob.items, cat.items]).toEqual([['old'], ['old']]);
    await bob.start({ methods: { add: z.string() } });
    expect([bob.items, cat.items]).toEqual([ann.items, ann.items]);
  });

  test('after an update, even if other calls have pushed them out of the quarantine', async () => {
    const [ann, bob] = await friends(new Timed(), {}, { methods: { add: z.never() } });
    await ann.add('short', ...numbered('a', 80, 60_000));
    await bob.befriend(ann);
    expect(bob.eventsNamed('quarantine-full')).not.toEqual([]);
    expect((await bob.start({ methods: { add: z.string().max(5) } })).items).toEqual(['short']);
  });

  test('after a pause, except those that were made in it', async () => {
    const [ann, bob, cat] = await friends(new Timed(), {}, {}, TWO);
    await ann.add('before');
    await ann.do(ann.app.configure({ hops: 0 }));
    await ann.add('private');
    await ann.befriend(bob, cat);
    await cat.add('cat');
    expect(bob.items).toEqual([]);
    await ann.do(ann.app.configure({ hops: 1 }));
    expect([...bob.items].sort()).toEqual(['before', 'cat']);
  });

  test('although an imported seen-set has their ids', async () => {
    const [ann, bob] = await friends(new Timed(), {}, {});
    await ann.add('film');
    await bob.do(bob.app.close());
    await bob.do(bob.device.node.seen('list').restore(ann.device.node.seen('list').replay()));
    await ann.befriend(await bob.start());
    expect(bob.items).toEqual(['film']);
  });

  test.each([1, 330])('at an earlier copy of a directory that lacks %i and one of its own', async (count) => {
    const [ann, bob] = await friends(new Timed(), {}, {});
    await ann.befriend(bob);
    await bob.device.stop();
    const copy = await bob.device.copyOfStore();
    await ann.add(...numbered('a', count));
    await (await bob.start()).add('own');
    bob.device.store = copy;
    expect((await bob.start()).items).toEqual(ann.items);
    expect(bob.items).toContain('own');
  });
});

describe('reach', () => {
  test('does not change with age, and rises with a better copy', async () => {
    const [ann, bob, cat, dan] = await friends(new Timed(), { ...TWO, node: AGEING }, {}, { node: AGEING }, {});
    await ann.add(...numbered('a', 400, 300));
    await bob.befriend(await ann.start(), cat);
    await dan.befriend(await cat.start());
    expect([cat.items.length, dan.items.length]).toEqual([400, 0]);
    await cat.befriend(ann);
    expect(dan.items.length).toBe(400);
  });

  test.each(['new', 'offline'])('of own calls is at most the current hops, for a friend who is %s', async (who) => {
    const [ann, bob, cat] = await friends(new Timed(), TWO, {}, {});
    await bob.befriend(cat, ...(who === 'new' ? [] : [ann]));
    await bob.device.stop();
    await ann.add('address');
    await ann.do(ann.app.configure({ hops: 1 }));
    await (await bob.start()).befriend(ann);
    expect([bob.items, cat.items]).toEqual([['address'], []]);
    await ann.do(ann.app.configure(TWO));
    expect(cat.items).toEqual(['address']);
  });
});

describe('pinAudience', () => {
  test.each([
    [true, ['after']],
    [false, ['secret', 'after']],
  ])('being %s, a wider `tell` shows a friend who was offline %j', async (pinAudience, shown) => {
    const [ann, mum, boss] = await friends(new Timed(), { pinAudience }, {}, {});
    await ann.befriend(mum, boss);
    await ann.do(ann.pals.meet(mum.id, ['family']));
    for (const one of [mum, boss]) await one.device.stop();
    await ann.do(ann.app.configure({ tell: { label: 'family' } }));
    await ann.add('secret');
    await ann.do(ann.app.configure({ tell: 'mutuals' }));
    await ann.add('after');
    for (const one of [ann, mum, boss]) await one.start();
    expect([mum.items, boss.items]).toEqual([['secret', 'after'], shown]);
  });

  test('holds in segments and at the own other devices, and admits a later device of a friend', async () => {
    const world = new Timed();
    const pinned = { pinAudience: true };
    const [ann, bob, cat] = await friends(world, pinned, {}, {});
    await ann.befriend(bob);
    await ann.add(...numbered('a', 330));
    await cat.befriend(await ann.start());
    const [phone] = await friends(world, { ...pinned, node: { link: await ann.device.newLink() } });
    await bob.do(bob.app.close());
    const [tablet] = await friends(world, { node: { link: await bob.device.newLink() } });
    await cat.start();
    expect([phone, tablet, cat].map(({ items }) => items.length)).toEqual([330, 330, 0]);
  });

  test.each([{ pass: true, hops: 2 }, { replay: false }])('excludes %j', (other) => {
    expect(() => withGossip(new List(), { methods: { add: String }, pinAudience: true, hops: 1, ...other })).toThrow(
      /pinAudience/,
    );
  });
});
