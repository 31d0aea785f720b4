/** Apps in a group whose members are removed, lack entries, run out of room, leave and restart. */
import { expect, jest, test } from '@jest/globals';
import { implementationOf } from '../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../src/extensions/groups/api/group-handle.ts';
import { defineMarks, save, withGossip, type Agent } from '../../../src/index.ts';
import { Timed, type Device } from '../groups/support/timed.ts';
import { messageKey } from '../../../src/extensions/groups/messages/blocks.ts';
import { floorKey } from '../../../src/extensions/groups/messages/message-log.ts';

/** Runs a list whose state depends on the order of its calls. */
async function listAt(world: Timed, { node, trip }: Device, hasSnapshot = false) {
  const state = { items: [] as string[], applied: 0 };
  const add = (item: string): void => {
    state.items.push(item);
    state.applied += 1;
  };
  const snapshot = { save: () => state.items, load: (items: string[]) => void (state.items = items) };
  const options = {
    methods: { add: String },
    reset: () => void (state.items = []),
    adopt: () => [],
    ...(hasSnapshot && { snapshot }),
  };
  const app = await world.until(node.run('list', withGossip({ add, state }, options), { in: trip }));
  const events: string[] = [];
  app.events$.subscribe(({ name }) => events.push(name));
  return Object.assign(state, { app, events, add: (item: string) => world.until(app.call.add(item)) });
}

const marks = defineMarks({ note: String });

/** Saves a line for each message and each revocation that it is given. */
const diary: Agent = {
  onPoke: ({ mark, data }) => (mark === 'save' ? save('own', data) : marks.invent('note', String(data))),
  onAgent(wire, sign, { saved }) {
    const [heard, revoked] = [marks.heard(wire, sign), marks.revoked(wire, sign)];
    const line = revoked === undefined ? heard?.data : `revoked ${revoked.data} of ${revoked.by}`;
    return line === undefined ? undefined : save('lines', [...((saved.get('lines') ?? []) as string[]), line]);
  },
  onPeek: (_path, { saved }) => saved.get('lines') ?? [],
};

function diaryAt(world: Timed, { node, trip }: Device) {
  return world.until(node.run('diary', withGossip(diary, { marks }), { in: trip }));
}

/** The keys of the rows that contain a text, including those of the journal (`j`). */
async function rowsWith({ store }: Device, text: string): Promise<string[]> {
  const rows = await store.iterator<Buffer, Buffer>({ keyEncoding: 'buffer', valueEncoding: 'buffer' }).all();
  return rows.flatMap(([key, value]) => (value.includes(text) ? String(key) : []));
}

/** Ann removes Cat without having seen what Cat wrote last, and then meets Bob, who has. */
async function removeUnseen(world: Timed, [ann, bob, cat]: readonly [Device, Device, Device]): Promise<void> {
  for (const device of [bob, cat]) await device.stop();
  await ann.start();
  await world.until(ann.trip.remove(cat.id, { revoke: true }));
  await bob.start();
}

test('an object is replayed without the calls that a removal revokes, also from behind its snapshot', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  const [before, atCat] = [await listAt(world, bob, true), await listAt(world, cat)];
  await atCat.add('seen');
  await world.settle();
  await ann.stop();
  await atCat.add('unseen');
  await world.settle();
  const later = Array.from({ length: 1_100 }, (_, i) => `later ${i}`);
  await world.until(Promise.all(later.map((item) => before.app.call.add(item))));
  expect(before.items).toEqual(['seen', 'unseen', ...later]);

  await removeUnseen(world, [ann, bob, cat]);
  const [atBob, atAnn] = [await listAt(world, bob, true), await listAt(world, ann)];
  expect(atBob.applied).toBe(before.items.length - 1_024);
  await world.settle();
  expect(atBob.items).toEqual(['seen', ...later]);
  expect(atAnn.items).toEqual(atBob.items);
  expect(atBob.events).toEqual(['revoked']);
  expect([atAnn.app.isComplete, atBob.app.isComplete]).toEqual([true, true]);

  await atBob.app.close();
  expect((await listAt(world, bob, true)).items).toEqual(['seen', ...later]);
});

test('`received$` has a call that arrives in the same event as a revocation', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await ann.stop();
  await (await listAt(world, cat)).add('unseen');
  await world.settle();
  for (const device of [bob, cat]) await device.stop();
  await (await listAt(world, await ann.start())).add('new');
  await world.until(ann.trip.remove(cat.id, { revoke: true }));
  await ann.stop();
  const atBob = await listAt(world, await bob.start());
  const received: unknown[] = [];
  atBob.app.received$.subscribe(({ data }) => received.push(data));
  // The group reports what it has collected at a flush, so both changes come in one update.
  const { shell } = implementationOf(bob.trip) as GroupHandle;
  const flush = jest.spyOn(shell.core.apps, 'flush').mockImplementation(() => undefined);
  await ann.start();
  await world.settle();
  expect(atBob.items).toEqual(['unseen']);
  flush.mockRestore();
  await world.settle();
  expect([atBob.items, atBob.events, received]).toEqual([['new'], ['revoked'], ['new']]);
});

test('a start opens no block that its snapshot covers, also later, and a removal still revokes calls there', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  const [items, atCat] = [Array.from({ length: 1_200 }, (_, i) => `item ${i}`), await listAt(world, cat)];
  await listAt(world, bob, true);
  await world.until(Promise.all(items.slice(0, 300).map(atCat.app.call.add)));
  await world.settle();
  await ann.stop();
  await world.until(Promise.all(items.slice(300).map(atCat.app.call.add)));
  await world.settle();
  await bob.stop();
  const atBob = await listAt(world, await bob.start(), true);
  await world.settle();
  const { lines } = (implementationOf(bob.trip) as GroupHandle).shell.core.apps.log;
  expect([atBob.items, lines.get(cat.id)![0]!.number]).toEqual([items, 3 * 256 + 1]);

  await removeUnseen(world, [ann, bob, cat]);
  const after = await listAt(world, bob, true);
  await world.settle();
  expect([after.items, after.app.isComplete]).toEqual([items.slice(0, 300), true]);
  await bob.stop();
  expect((await listAt(world, await bob.start(), true)).items).toEqual(items.slice(0, 300));
});

test.each([
  ['runs', 0],
  ['does not run', 40_000],
])('an agent that %s during a removal is told once of each revoked message', async (_when, delayMs) => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await diaryAt(world, bob);
  const atCat = await diaryAt(world, cat);
  await world.until(atCat.poke('add', 'seen'));
  await world.settle();
  await ann.stop();
  await world.until(atCat.poke('add', 'unseen'));
  await world.settle();

  await removeUnseen(world, [ann, bob, cat]);
  if (delayMs > 0) await world.settle(delayMs);
  const [atBob, events] = [await diaryAt(world, bob), [] as string[]];
  atBob.events$.subscribe(({ name }) => events.push(name));
  await world.settle();
  const lines = ['seen', 'unseen', `revoked unseen of ${cat.id}`];
  expect(atBob.peek('/')).toEqual(lines);
  expect(events).toEqual(['revoked']);
  expect((await diaryAt(world, ann)).peek('/')).toEqual(['seen']);

  await bob.stop();
  expect((await diaryAt(world, await bob.start())).peek('/')).toEqual(lines);
});

test('a removed member gets no new call, and can make none', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const [atAnn, atBob] = [await listAt(world, ann), await listAt(world, bob)];
  await atAnn.add('before');
  await world.settle();
  await world.until(ann.trip.remove(bob.id));
  await atAnn.add('after');
  await world.settle();
  await expect(atBob.add('outside')).rejects.toMatchObject({ code: 'HEARSAY_NOT_A_MEMBER' });
  expect([atAnn.items, atBob.items]).toEqual([['before', 'after'], ['before']]);
});

test('at the limit a write fails and changes nothing, after a warning, and the chat goes on', async () => {
  const world = new Timed();
  const limits = { maxSavedBytes: 2 ** 21 };
  const [ann, bob] = [await world.device('Ann', { limits }), await world.device('Bob', { limits })];
  await ann.open();
  await bob.join(ann);
  await ann.say('before');
  const [atAnn, atBob, agent] = [await listAt(world, ann), await listAt(world, bob), await diaryAt(world, ann)];
  const large = 'x'.repeat(50_000);
  for (let i = 0; i < 8; i += 1) await atAnn.add(large);
  expect(atAnn.events).toEqual([]);
  for (let i = 0; i < 2; i += 1) await atAnn.add(large);
  await world.settle();
  expect([atAnn.events, atBob.events]).toEqual([['nearly-full'], ['nearly-full']]);

  const { storage } = atAnn.app;
  const refusal = { code: 'HEARSAY_TOO_LARGE', message: expect.stringContaining('limits.maxSavedBytes') };
  await expect(atAnn.add(large)).rejects.toMatchObject(refusal);
  await expect(atBob.add(large)).rejects.toMatchObject(refusal);
  await expect(world.until(agent.poke('add', large))).rejects.toMatchObject(refusal);
  await ann.say(large);
  expect(storage.maxBytes).toBe(2 ** 19);
  expect([atAnn.app.storage, atBob.app.storage]).toEqual([storage, storage]);
  expect([atAnn.items.length, atBob.items.length]).toEqual([10, 10]);
  for (const { texts } of [ann, bob]) expect(texts).toEqual(['before', large]);
});

test('one member can use the whole quota, which stays used after their removal, until the limit is raised', async () => {
  const world = new Timed();
  const limits = { maxSavedBytes: 2 ** 21 };
  const [ann, bob] = [await world.device('Ann', { limits }), await world.device('Bob', { limits })];
  await ann.open();
  await bob.join(ann);
  const [atAnn, atBob, large] = [await listAt(world, ann), await listAt(world, bob), 'x'.repeat(50_000)];
  for (let i = 0; i < 10; i += 1) await atBob.add(large);
  await world.settle();
  await expect(atAnn.add(large)).rejects.toMatchObject({ code: 'HEARSAY_TOO_LARGE' });
  await world.until(ann.trip.remove(bob.id));
  await world.settle();
  await expect(atAnn.add(large)).rejects.toMatchObject({ code: 'HEARSAY_TOO_LARGE' });
  await ann.stop();
  const again = await listAt(world, await ann.start({ limits: { maxSavedBytes: 2 ** 22 } }));
  await again.add(large);
  expect(again.items).toHaveLength(11);
});

test.each(['runs', 'is closed', 'has not run since the start'])(
  'leave() erases what an app saved that %s',
  async (state) => {
    const world = new Timed();
    const [, bob] = await world.group('Ann', 'Bob');
    const app = await diaryAt(world, bob);
    await world.until(app.poke('save', 'a private remark'));
    await world.until(app.poke('add', 'a shared note'));
    await world.settle();
    await bob.stop();
    expect((await rowsWith(bob, 'a private remark')).filter((key) => !key.startsWith('j'))).toHaveLength(1);
    await bob.start();
    const again = state === 'has not run since the start' ? undefined : await diaryAt(world, bob);
    if (state === 'is closed') await world.until(again!.close());
    await world.until(bob.trip.leave());
    await world.settle();
    await bob.stop();
    for (const text of ['a private remark', 'a shared note']) expect(await rowsWith(bob, text)).toEqual([]);
  },
);

test('after a restart an object is back without any member, and an agent gets only what it missed', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const [atAnn, annsDiary] = [await listAt(world, ann), await diaryAt(world, ann)];
  await diaryAt(world, bob);
  await (await listAt(world, bob)).add('one');
  await world.settle();
  await atAnn.add('two');
  await world.until(annsDiary.poke('add', 'early'));
  await world.settle();
  await bob.stop();
  await world.until(annsDiary.poke('add', 'late'));
  await ann.stop();

  await bob.start();
  const [atBob, bobsDiary] = [await listAt(world, bob), await diaryAt(world, bob)];
  expect([atBob.items, atBob.app.isComplete, bobsDiary.peek('/')]).toEqual([['one', 'two'], true, ['early']]);
  await atBob.add('three');
  const again = await listAt(world, await ann.start());
  await world.settle();
  for (const { items } of [again, atBob]) expect(items).toEqual(['one', 'two', 'three']);
  expect(bobsDiary.peek('/')).toEqual(['early', 'late']);
});

test('a newcomer whose only neighbour has evicted calls is incomplete until a member fills the gap', async () => {
  const world = new Timed(2);
  const [ann] = await world.group('Ann');
  const old = await (await world.device('Old')).join(ann);
  const atAnn = await listAt(world, ann);
  const items = Array.from({ length: 10 }, (_, i) => `item ${i}`);
  for (const item of items) await atAnn.add(item);
  await world.settle();
  await ann.stop();
  // 0.2 saved its log so, since its retention counted the calls of apps, too.
  const evicting = (implementationOf(old.trip) as GroupHandle).shell.command(({ event }) => {
    for (let number = 1; number <= 7; number += 1) event.save(messageKey(ann.id, number), undefined);
    event.save(floorKey(ann.id), 7);
  });
  await world.until(evicting);
  await old.stop();
  await old.start();

  const cat = await (await world.device('Cat')).join(old);
  const atCat = await listAt(world, cat);
  await world.settle();
  expect([atCat.items, atCat.app.isComplete, atCat.events]).toEqual([items.slice(-3), false, ['incomplete']]);
  await cat.stop();
  const again = await listAt(world, await cat.start());
  expect(again.app.isComplete).toBe(false);

  await ann.start();
  await world.settle(120_000);
  expect([again.items, again.app.isComplete, again.events]).toEqual([items, true, ['incomplete', 'complete']]);
  expect(old.texts).toEqual([]);
});
