import { EventEmitter } from 'node:events';
import { expect, test } from '@jest/globals';
import { defineMarks, withGossip, type SharingOptions } from '../../../src/index.ts';
import { crashed } from '../../extensions/groups/support/friends.ts';
import { befriend, next } from '../../support/nodes.ts';
import { List } from '../../extensions/replicas/object/shared.ts';
import { People, runList } from './lists.ts';

async function friends(options: SharingOptions = {}) {
  const people = new People();
  const [ann, bob] = [await people.node('Ann'), await people.node('Bob')];
  await people.until(befriend(ann, bob));
  return { people, ann, bob, ...(await runList(ann, undefined, options)) };
}

test('somebody without friends is caught up, until there is a friend to wait for', async () => {
  const people = new People();
  const [ann, bob] = [await people.node('Ann'), await people.node('Bob')];
  const { app } = await runList(ann);
  expect(app.status).toEqual({ connection: 'offline', online: [], unconfirmed: 0, isCaughtUp: true });
  expect(await next(app.status$)).toBe(app.status);
  await Promise.all([people.reaches(app, { isCaughtUp: false }), befriend(ann, bob)]);
  await runList(bob);
  await people.reaches(app, { online: [{ id: bob.id, name: 'Bob' }], isCaughtUp: true });
  await Promise.all([people.reaches(app, { online: [{ id: bob.id, name: 'Rob' }] }), bob.rename('Rob')]);
  await Promise.all([people.reaches(app, { online: [], isCaughtUp: true }), bob.close()]);
});

test.each([3, 1_000])('a newcomer is caught up only once the view shows all %i calls', async (count) => {
  const { people, bob, app, add } = await friends();
  await add(count);
  expect(app.status.unconfirmed).toBe(count);
  const newcomer = await runList(bob);
  const shown = newcomer.shownWhenCaughtUp();
  await newcomer.add(1);
  expect(await people.until(shown)).toBe(count + 1);
  await people.reaches(app, { unconfirmed: 0 });
});

test.each<SharingOptions>([{}, { hops: 2, pass: true }, { hops: 2, pass: 'stem' }])(
  'with %j, the count of unconfirmed calls survives a crash, and ends when a friend has them',
  async (options) => {
    const { people, ann, bob, app, add } = await friends(options);
    const first = await runList(bob, undefined, options);
    await Promise.all([add(2), first.add(1)]);
    await people.reaches(first.app, { unconfirmed: 0 });
    await people.reaches(app, { unconfirmed: 0 });
    expect(first.list.items).toHaveLength(3);
    await people.pass(5_000);
    await first.app.close();
    await add(4);
    const later = await runList(await people.node('Ann', await people.until(crashed(ann))), undefined, options);
    expect(later.app.status).toEqual({ connection: expect.any(String), online: [], unconfirmed: 4, isCaughtUp: false });
    const { list } = await runList(bob, undefined, options);
    await people.reaches(later.app, { unconfirmed: 0 });
    expect(list.items).toHaveLength(7);
  },
);

test('an object whose log is too full for the calls of a friend is not caught up', async () => {
  const { people, ann, app } = await friends();
  const cat = await people.node('Cat', undefined, { limits: { maxSavedBytes: 200_000 } });
  await people.until(befriend(ann, cat));
  const small = await runList(cat);
  await people.reaches(small.app, { isCaughtUp: true });
  for (let made = 0; made < 10; made += 1) await app.call.add('x'.repeat(30_000));
  await people.reaches(small.app, { isCaughtUp: false });
  expect(small.list.items.length).toBeLessThan(10);
});

test('a node saves the confirmations that arrive while it closes', async () => {
  const { people, ann, bob, app, add } = await friends();
  await people.reaches((await runList(bob)).app, { isCaughtUp: true });
  await add(1);
  await add(1);
  expect(app.status.unconfirmed).toBe(2);
  await ann.close();
  await bob.close();
  expect((await runList(await people.node('Ann', ann.remains))).app.status.unconfirmed).toBe(0);
});

test('a friend confirms no call that was made under `hops: 0`, or pinned to others', async () => {
  const { people, ann, bob, app, add } = await friends({ pinAudience: true, tell: { label: 'family' } });
  const cat = await people.node('Cat');
  await people.until(befriend(ann, cat));
  await ann.pals.meet(cat.id, ['family']);
  await add(2);
  await app.configure({ tell: 'mutuals', hops: 0 });
  await add(1);
  await app.configure({ hops: 1 });
  await add(4);
  await runList(bob);
  await people.reaches(app, { unconfirmed: 3 });
  await runList(cat);
  await people.reaches(app, { unconfirmed: 1 });
});

test('with `replay: false`, a friend confirms only the calls since its subscription', async () => {
  const { people, ann, bob } = await friends();
  const run = (node: typeof ann) =>
    node.run('own', withGossip(new List(), { methods: { add: String }, replay: false, hops: 1 }));
  const app = await run(ann);
  await app.call.add('before');
  await people.reaches(await run(bob), { isCaughtUp: true });
  await app.call.add('after');
  await people.reaches(app, { unconfirmed: 1 });
});

test('the status of an agent among friends says who is online and what is unconfirmed', async () => {
  const { ann, bob } = await friends();
  const feed = withGossip({}, { marks: defineMarks({ note: String }) });
  const [app] = [await ann.run('feed', feed), await bob.run('feed', feed)];
  expect(await next(app.status$, ({ online }) => online.length > 0)).toEqual({
    connection: 'online',
    online: [{ id: bob.id, name: 'Bob' }],
    unconfirmed: 0,
  });
});

test('a friend whose log is full confirms no call that its object lacks', async () => {
  const people = new People();
  const [ann, bob] = [
    await people.node('Ann'),
    await people.node('Bob', undefined, { limits: { maxSavedBytes: 20_000 } }),
  ];
  await people.until(befriend(ann, bob));
  const [{ app }, { list }] = [await runList(ann), await runList(bob)];
  await people.pass(2_000);
  await Promise.all(Array.from({ length: 40 }, () => app.call.add('x'.repeat(2_000))));
  await people.pass(10_000);
  expect(list.items.length).toBeLessThan(40);
  expect(app.status.unconfirmed).toBeGreaterThanOrEqual(40 - list.items.length);
});

test('a node without room for strangers confirms none of their calls until it has them', async () => {
  const people = new People();
  const ann = await people.node('Ann');
  const bob = await people.node('Bob', undefined, { limits: { maxLogBytes: 100_000 } });
  await people.until(befriend(ann, bob));
  await bob.pals.part(ann.id);
  const open = { hear: 'anybody', tell: 'anybody' } as const;
  const { app } = await runList(ann, undefined, open);
  const first = await runList(bob, undefined, open);
  await app.call.add('x'.repeat(60_000));
  await people.reaches(app, { unconfirmed: 0 });
  await app.call.add('x'.repeat(20_000));
  await people.pass(10_000);
  expect([first.list.items.length, app.status.unconfirmed]).toEqual([1, 1]);
  await first.app.close();
  const { list } = await runList(bob, undefined, open);
  await people.until(next(app.status$, ({ online }) => online.length > 0));
  await people.pass(10_000);
  expect([list.items.length, app.status.unconfirmed]).toEqual([1, 1]);
  await bob.pals.meet(ann.id);
  await people.pass(10_000);
  expect([list.items.length, app.status.unconfirmed]).toEqual([2, 0]);
});

test('with `replay: false`, the calls that a friend has missed stay unconfirmed', async () => {
  const people = new People();
  const ann = await people.node('Ann', undefined, { limits: { maxPayloadWindowBytes: 2 ** 20 } });
  const bob = await people.node('Bob');
  await people.until(befriend(ann, bob));
  const list = new List();
  const options = { methods: { add: String }, replay: false, hops: 1 } as const;
  const app = await ann.run('own', withGossip(new List(), options));
  const first = await bob.run('own', withGossip(new List(), options));
  await people.reaches(first, { isCaughtUp: true });
  await people.until(bob.close());
  for (let made = 0; made < 400; made += 1) await app.call.add('x'.repeat(50_000));
  const back = await people.node('Bob', bob.remains);
  await people.reaches(await back.run('own', withGossip(list, options)), { isCaughtUp: true });
  await people.pass(10_000);
  expect(list.items.length).toBeLessThan(400);
  expect(app.status.unconfirmed).toBe(400 - list.items.length);
});

test.each(['among friends', 'in a group'])(
  "%s, a target's events are unconfirmed from their emission on",
  async (where) => {
    const { people, ann, bob } = await friends();
    const group = where === 'in a group' ? await ann.group('trip') : undefined;
    if (group !== undefined) await people.until(bob.accept(await group.invite()));
    await people.until(bob.close());
    await people.pass(5_000);
    const emitter = new EventEmitter();
    const app = await ann.run('chat', withGossip(emitter, { events: { line: String } }), group && { in: group });
    const counts: number[] = [];
    app.status$.subscribe(({ unconfirmed }) => counts.push(unconfirmed));
    for (const line of ['one', 'two']) emitter.emit('line', line);
    expect(app.status.unconfirmed).toBe(2);
    await people.pass(5_000);
    expect(counts).toEqual([0, 2]);
  },
);
