/** What readers can do, and that nothing else of theirs counts, also if their client is changed or uninformed. */
import { afterEach, expect, jest, test } from '@jest/globals';
import * as Y from 'yjs';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import { AttachmentLifecycle } from '../../../../src/extensions/groups/attachments/attachment-lifecycle.ts';
import { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import { MembershipWriter } from '../../../../src/extensions/groups/membership/membership-writer.ts';
import { MessageLog } from '../../../../src/extensions/groups/messages/message-log.ts';
import { RoleEnforcement } from '../../../../src/extensions/groups/roles/role-enforcement.ts';
import { MAX_VOID_MESSAGES } from '../../../../src/extensions/groups/roles/void-quota.ts';
import { defineMarks, withGossip } from '../../../../src/index.ts';
import { HearsayProvider, whenSaved } from '../../../../src/integrations/yjs/index.ts';
import { Timed, type Device } from '../support/timed.ts';
import { done, keeperOf, rankedGroup, startAll, stopAll } from './ranked.ts';

const REFUSED = { code: 'HEARSAY_REFUSED', value: 'reader', message: expect.stringContaining('only read') };
afterEach(() => void jest.restoreAllMocks());

/** From now on, readers sign whatever their apps ask for. */
function changeClients(): void {
  jest.spyOn(RoleEnforcement.prototype, 'refusesToWrite').mockReturnValue(false);
  jest.spyOn(GroupHandle.prototype, 'isReader', 'get').mockReturnValue(false);
}

async function withReader(world: Timed): Promise<[owner: Device, reader: Device]> {
  const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
  await bob.say('one');
  await bob.say('two');
  await done(world, ann.trip.setRole(bob.id, 'reader'));
  return [ann, bob];
}

/** A wrapped list, with snapshots. */
async function listAt(world: Timed, { node, trip }: Device) {
  const items: string[] = [];
  const save = jest.fn(() => [...items]);
  const shared = withGossip(
    { add: (item: string) => void items.push(item) },
    {
      methods: { add: String },
      reset: () => (items.length = 0),
      adopt: () => [],
      snapshot: { save, load: (saved) => void items.push(...saved) },
    },
  );
  const app = await world.until(node.run('list', shared, { in: trip }));
  const events: string[] = [];
  app.events$.subscribe(({ name }) => events.push(name));
  return { items, events, save, add: (item: string) => world.until(app.call.add(item)) };
}

/** A wrapped agent, which notes what it hears and what is revoked. */
async function agentAt(world: Timed, { node, trip }: Device) {
  const marks = defineMarks({ note: String });
  const heard: unknown[] = [];
  const agent = withGossip(
    {
      onPoke: ({ data }) => marks.invent('note', data as string),
      onAgent: (wire, sign) => {
        const revoked = marks.revoked(wire, sign);
        heard.push(revoked === undefined ? marks.heard(wire, sign)?.data : `revoked ${revoked.data}`);
      },
    },
    { marks },
  );
  const app = await world.until(node.run('notes', agent, { in: trip }));
  return { heard, say: (note: string) => world.until(app.poke('say', note)) };
}

test('a reader cannot send, edit, attach or publish, and nothing changes', async () => {
  const world = new Timed();
  const [, bob] = await withReader(world);
  const [{ trip }, list, agent] = [bob, await listAt(world, bob), await agentAt(world, bob)];
  const calls = [
    () => trip.send('three'),
    () => trip.send('three', { ephemeral: true }),
    () => trip.edit(trip.history[0]!.id, 'three'),
    () => trip.attach(Uint8Array.of(1)),
    () => list.add('three'),
    () => agent.say('three'),
  ];
  for (const call of calls) await expect(call()).rejects.toMatchObject(REFUSED);
  expect([bob.texts, list.items]).toEqual([['one', 'two'], []]);
});

test('a reader takes back, confirms, shows a status, links a device and leaves', async () => {
  const world = new Timed();
  const [ann, bob] = await withReader(world);
  await done(world, bob.trip.takeBack(bob.trip.history[0]!.id));
  await done(world, bob.trip.show('reading'));
  expect(ann.trip.people[1]!.status).toBe('reading');
  await ann.say('news');
  const phone = await bob.link();
  expect([ann.texts, phone.texts]).toEqual([
    ['two', 'news'],
    ['two', 'news'],
  ]);
  expect(ann.trip.history[1]!.reached).toEqual([bob.id]);
  expect(ann.trip.people[1]).toMatchObject({ role: 'reader', devices: [bob.id, phone.id] });
  await expect(phone.trip.send('three')).rejects.toMatchObject(REFUSED);
  await done(world, bob.trip.leave({ everywhere: true }));
  expect([ann.people, ann.texts]).toEqual([['Ann: 1'], ['two', 'news']]);
});

test('what a changed client writes shows nowhere: not live, after a restart, at a newcomer or after a promotion', async () => {
  const world = new Timed();
  const [ann, bob] = await withReader(world);
  const shown: unknown[] = [];
  ann.trip.messages$.subscribe(({ data }) => shown.push(data));
  await world.until(ann.trip.markRead());
  const [lists, agents] = [
    [await listAt(world, ann), await listAt(world, bob)],
    [await agentAt(world, ann), await agentAt(world, bob)],
  ];
  changeClients();
  const phone = await bob.link();
  for (const { trip } of [bob, phone]) await done(world, trip.send('void'));
  await done(world, bob.trip.send('void', { ephemeral: true }));
  await done(world, bob.trip.edit(bob.trip.history[0]!.id, 'void'));
  await lists[1]!.add('void');
  await agents[1]!.say('void');
  await world.settle();
  expect([ann.texts, shown, ann.unread, ann.events]).toEqual([['one', 'two'], ['one', 'two'], [], []]);
  expect([lists[0]!.items, agents[0]!.heard]).toEqual([[], []]);
  await done(world, ann.trip.setRole(bob.id, 'member'));
  await bob.say('three');
  await lists[1]!.add('counts');
  await ann.stop();
  await startAll(world, ann);
  const cat = await (await world.device('Cat')).join(ann);
  for (const one of [ann, cat]) {
    expect(one.texts).toEqual(['one', 'two', 'three']);
    expect([(await listAt(world, one)).items, (await agentAt(world, one)).heard]).toEqual([['counts'], []]);
  }
});

test('a flood of void messages displaces no message of others, and is stored only up to a quota', async () => {
  const world = new Timed();
  const [ann, bob] = await withReader(world);
  await ann.open({ retention: { messages: 8 } });
  const texts = ['a', 'b', 'c', 'd', 'e', 'f'];
  for (const text of texts) await world.until(ann.trip.send(text));
  changeClients();
  const prune = jest.spyOn(MessageLog.prototype, 'dropUpTo');
  const flood = (length: number) => done(world, Promise.all(Array.from({ length }, () => bob.trip.send('void'))));
  await flood(20);
  expect(ann.texts).toEqual(['one', 'two', ...texts]);
  await flood(MAX_VOID_MESSAGES);
  const counts = new Set(prune.mock.contexts.map((log) => (log as MessageLog).count));
  expect([ann.texts, counts]).toEqual([texts, new Set([MAX_VOID_MESSAGES + texts.length])]);
  expect(ann.events).toContainEqual({ name: 'revoked', person: bob.id, reason: expect.stringContaining('evicted') });
  await ann.stop();
  await startAll(world, ann);
  expect(ann.texts).toEqual(texts);
});

test('take-backs of a reader are no void messages, unless they take nothing back', async () => {
  const world = new Timed();
  const [ann, bob] = await withReader(world);
  // All entries fit in this, and twenty take-backs do not fit in an eighth of it.
  await ann.open({ retention: { bytes: 24_000 } });
  await done(world, ann.trip.setRole(bob.id, 'member'));
  await done(world, Promise.all(Array.from({ length: 20 }, () => bob.trip.send('regret'))));
  await done(world, ann.trip.setRole(bob.id, 'reader'));
  await done(world, Promise.all(bob.trip.history.slice(2).map(({ id }) => bob.trip.takeBack(id))));
  expect(ann.texts).toEqual(['one', 'two']);
  const changes = { id: `${bob.id}/${'9'.padStart(16, '0')}`, isTakenBack: true };
  for (let i = 0; i < 20; i += 1)
    await world.until(
      (implementationOf(bob.trip) as GroupHandle).command((core) => core.append({ data: null, changes })),
    );
  await world.settle();
  const { voids } = (implementationOf(ann.trip) as GroupHandle).shell.core.messageStore;
  expect([ann.texts, voids?.beside({ messages: 0, bytes: 0 }).messages]).toEqual([['one', 'two'], 20]);
});

test("void calls do not use up the quota of a group's apps", async () => {
  const world = new Timed();
  const ann = await world.device('Ann', { limits: { maxSavedBytes: 2 ** 20 } });
  await ann.open();
  const bob = await (await world.device('Bob')).join(ann);
  await done(world, ann.trip.setRole(bob.id, 'reader'));
  const [hers, his] = [await listAt(world, ann), await listAt(world, bob)];
  changeClients();
  for (let i = 0; i < 40; i += 1) await his.add('void'.repeat(2_500));
  await world.settle();
  await hers.add('counts');
  await done(world, ann.trip.setRole(bob.id, 'member'));
  await his.add('counts too');
  await world.settle();
  expect([hers.items, hers.events]).toEqual([['counts', 'counts too'], []]);
});

test('files take no void message or call for a valid one, neither live nor at a start', async () => {
  const world = new Timed();
  const [ann, bob] = await withReader(world);
  const list = await listAt(world, bob);
  changeClients();
  const hear = jest.spyOn(AttachmentLifecycle.prototype, 'onUpdate');
  await list.add('void');
  await bob.say('void');
  await ann.stop();
  await startAll(world, ann);
  const numbers = hear.mock.calls.flatMap(([news]) =>
    'entries' in news && news.type !== 'voids' ? news.entries.map(({ number }) => number) : [],
  );
  expect(numbers).toEqual([1, 2]);
});

test.each(['runs', 'is stopped'])(
  'a restriction that arrives late revokes messages and calls while the app %s, and a promotion revives none',
  async (how) => {
    const world = new Timed();
    const [ann, bob, cat] = await rankedGroup(world, 'Ann', 'Bob', 'Cat');
    await done(world, bob.node.pals.redeem(await cat.node.pals.invite()));
    await bob.say('seen');
    await stopAll(bob, cat);
    await done(world, ann.trip.setRole(bob.id, 'reader', { force: true }));
    expect(ann.events).toMatchObject([{ name: 'unheard', person: bob.id }]);
    await ann.stop();
    await startAll(world, bob, cat);
    const bobs = { list: await listAt(world, bob), agent: await agentAt(world, bob) };
    let [list, agent] = [await listAt(world, cat), await agentAt(world, cat)];
    await done(world, bob.trip.edit(bob.trip.history[0]!.id, 'edited'));
    await bob.say('late');
    await bobs.agent.say('late');
    for (let i = 0; i < 120; i += 1)
      for (const [one, name] of [
        [bobs.list, 'Bob'],
        [list, 'Cat'],
      ] as const)
        await one.add(name);
    await world.settle();
    expect([cat.texts, list.items.length, agent.heard]).toEqual([['edited', 'late'], 240, ['late']]);
    // A start takes a snapshot, which has calls of Bob.
    await cat.stop();
    await startAll(world, cat);
    [list, agent] = [await listAt(world, cat), await agentAt(world, cat)];
    expect(list.save).toHaveBeenCalled();
    if (how === 'is stopped') await cat.stop();
    await startAll(world, ann, ...(how === 'is stopped' ? [cat] : []));
    if (how === 'is stopped') [list, agent] = [await listAt(world, cat), await agentAt(world, cat)];
    else expect(list.events).toContain('revoked');
    const expectRevoked = (): void => {
      for (const one of [ann, bob, cat]) expect([one.texts, one.unread.includes('late')]).toEqual([['seen'], false]);
      for (const { items } of [list, bobs.list]) expect(items).toEqual(Array(120).fill('Cat'));
      expect(agent.heard.at(-1)).toBe('revoked late');
    };
    expectRevoked();
    for (const one of [bob, cat]) expect(one.events).toMatchObject([{ name: 'revoked', person: bob.id }]);
    await done(world, ann.trip.setRole(bob.id, 'member'));
    expectRevoked();
  },
);

test('messages and calls count again if the admin who made their author a reader had been demoted', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await rankedGroup(world, 'Ann', 'Bob', 'Cat');
  await done(world, bob.node.pals.redeem(await cat.node.pals.invite()));
  await done(world, ann.trip.setRole(bob.id, 'admin'));
  await stopAll(bob, cat);
  await done(world, ann.trip.setRole(bob.id, 'member'));
  await ann.stop();
  await cat.start();
  await cat.say('hello');
  await (await listAt(world, cat)).add('call');
  await cat.stop();
  await bob.start();
  const list = await listAt(world, bob);
  await done(world, bob.trip.setRole(cat.id, 'reader', { force: true }));
  await startAll(world, cat);
  expect([bob.texts, cat.texts, list.items]).toEqual([[], [], []]);
  await startAll(world, ann);
  expect([ann.texts, bob.texts, cat.texts, list.items]).toEqual([['hello'], ['hello'], ['hello'], ['call']]);
});

test('making a reader first hears a keeper, and refuses while somebody may know more', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await rankedGroup(world, 'Ann', 'Bob', 'Cat');
  await keeperOf(world, ann, bob);
  await stopAll(ann, cat);
  await bob.say('kept');
  await bob.stop();
  await ann.start();
  const careful = world.until(ann.trip.setRole(bob.id, 'reader'));
  await expect(careful).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE', value: ['Cat'] });
  expect(ann.trip.people[1]!.role).toBe('member');
  await startAll(world, cat);
  await done(world, ann.trip.setRole(bob.id, 'reader'));
  expect([cat.texts, ann.events]).toEqual([['kept'], []]);
});

function documentAt(
  { trip }: Device,
  first?: string,
): { doc: Y.Doc; list: Y.Array<string>; provider: HearsayProvider } {
  const doc = new Y.Doc();
  const list = doc.getArray<string>('list');
  if (first !== undefined) list.push([first]);
  return { doc, list, provider: new HearsayProvider(trip, doc) };
}

test("a reader's changes of a document are undone, while the reader saves and relays those of others", async () => {
  const world = new Timed();
  const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
  const [anns, bobs] = [documentAt(ann), documentAt(bob, 'member')];
  await world.settle();
  await done(world, ann.trip.setRole(bob.id, 'reader'));
  bobs.list.push(['reader']);
  bobs.list.delete(0);
  anns.list.insert(0, ['owner']);
  await world.settle();
  expect([anns.list.toArray(), bobs.list.toArray()]).toEqual([
    ['owner', 'member'],
    ['owner', 'member'],
  ]);
  await expect(world.until(whenSaved(bobs.doc))).rejects.toMatchObject(REFUSED);
  expect(bob.eventNames).toEqual(['not-saved']);
  await stopAll(ann, bob);
  await bob.start();
  const again = documentAt(bob, 'from elsewhere');
  const phone = documentAt(await bob.link());
  await world.settle();
  expect(phone.list.toArray()).toEqual(['owner', 'member']);
  expect(again.list.toArray().sort()).toEqual(['from elsewhere', 'member', 'owner']);
});

test("after a promotion, only the next change of a former reader's document reaches the members", async () => {
  const world = new Timed();
  const [ann, bob] = await withReader(world);
  const [anns, bobs] = [documentAt(ann), documentAt(bob)];
  await world.settle();
  bobs.list.push(['reader']);
  await done(world, ann.trip.setRole(bob.id, 'member'));
  expect(anns.list.toArray()).toEqual([]);
  bobs.list.push(['member']);
  await done(world, whenSaved(bobs.doc));
  expect(anns.list.toArray()).toEqual(['member']);
});

test("a reader's changes of a disconnected document are neither saved nor sent, unlike those before the demotion", async () => {
  const world = new Timed();
  const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
  const [anns, bobs] = [documentAt(ann), documentAt(bob)];
  bobs.provider.disconnect();
  await world.settle();
  bobs.list.push(['member']);
  await done(world, whenSaved(bobs.doc));
  await done(world, ann.trip.setRole(bob.id, 'reader'));
  bobs.list.push(['reader']);
  const [saved] = await world.until(Promise.allSettled([whenSaved(bobs.doc)]));
  await bob.stop();
  const again = documentAt(await bob.start());
  await world.settle();
  expect([anns.list.toArray(), again.list.toArray()]).toEqual([['member'], ['member']]);
  expect([saved, bob.eventNames]).toMatchObject([{ reason: REFUSED }, ['not-saved']]);
});

test("a removed member's changes of a document are undone, and none is sent after a new invite", async () => {
  const world = new Timed();
  const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
  const [anns, bobs] = [documentAt(ann, 'milk'), documentAt(bob)];
  await world.settle();
  await done(world, ann.trip.remove(bob.id));
  bobs.list.delete(0);
  bobs.list.push(['removed']);
  await world.settle();
  expect(bobs.list.toArray()).toEqual(['milk']);
  await bob.join(ann);
  const again = documentAt(bob);
  await world.settle();
  again.list.push(['back']);
  await world.settle();
  expect(anns.list.toArray()).toEqual(['milk', 'back']);
});

test.each(['stays connected', 'disconnects', 'reconnects'])(
  'changes after a removal are undone, also for a later admission, while the provider %s',
  async (how) => {
    const world = new Timed();
    const [ann, bob] = await withReader(world);
    const [anns, bobs] = [documentAt(ann), documentAt(bob)];
    await world.settle();
    bobs.list.push(['reader']);
    await done(world, ann.trip.remove(bob.id));
    if (how !== 'stays connected') bobs.provider.disconnect();
    await world.settle();
    if (how === 'reconnects') bobs.provider.connect();
    bobs.list.push(['removed']);
    await expect(world.until(whenSaved(bobs.doc))).rejects.toMatchObject({ code: 'HEARSAY_NOT_A_MEMBER' });
    expect(bobs.list.toArray()).toEqual([]);
    await bob.stop();
    await (await bob.start()).join(ann);
    const again = documentAt(bob);
    await world.settle();
    expect([anns.list.toArray(), again.list.toArray()]).toEqual([[], []]);
  },
);

test("a reader's changes stay undone after a disconnect and a promotion", async () => {
  const world = new Timed();
  const [ann, bob] = await withReader(world);
  const [anns, bobs] = [documentAt(ann), documentAt(bob)];
  await world.settle();
  bobs.list.push(['reader']);
  bobs.provider.disconnect();
  await done(world, ann.trip.setRole(bob.id, 'member'));
  await expect(world.until(whenSaved(bobs.doc))).rejects.toMatchObject(REFUSED);
  bobs.list.push(['member']);
  await done(world, whenSaved(bobs.doc));
  await bob.stop();
  documentAt(await bob.start());
  await world.settle();
  expect(anns.list.toArray()).toEqual(['member']);
});

test.each([
  ['is removed', false],
  ['is removed', true],
  ['leaves', false],
  ['leaves', true],
])('void messages stay void if the reader %s and is invited again (anyMember: %s)', async (how, anyMember) => {
  const world = new Timed();
  const [ann, bob] = await withReader(world);
  const shown: unknown[] = [];
  ann.trip.messages$.subscribe(({ data }) => shown.push(data));
  changeClients();
  await done(world, bob.trip.send('void'));
  jest.restoreAllMocks();
  for (const text of ['back', 'back again']) {
    await done(world, how === 'leaves' ? bob.trip.leave() : ann.trip.remove(bob.id));
    await bob.join(ann, { anyMember });
    await bob.say(text);
  }
  const texts = ['one', 'two', 'back', 'back again'];
  expect(shown).toEqual(texts);
  await ann.stop();
  await startAll(world, ann);
  const cat = await (await world.device('Cat')).join(ann);
  expect([ann.texts, bob.texts, cat.texts]).toEqual([texts, texts, texts]);
});

test('a member admits no former reader whose signed grant would make its void messages count', async () => {
  const world = new Timed();
  const [ann, bob] = await withReader(world);
  changeClients();
  await done(world, bob.trip.send('void'));
  await done(world, ann.trip.remove(bob.id));
  // Bob asks twice before he signs. Both of Ann's offers lack `after`, so he signs as a changed client would.
  jest.spyOn(MembershipWriter.prototype, 'excludedUpTo').mockReturnValueOnce(undefined).mockReturnValueOnce(undefined);
  await expect(bob.join(ann, { anyMember: true })).rejects.toMatchObject({ value: 'failed' });
  expect([ann.people, ann.texts]).toEqual([['Ann: 1'], ['one', 'two']]);
});

test.each([
  ['has not seen', ['one'], ['revoked', 'removed']],
  ['has seen', [], ['removed']],
])('a removed device is warned only of a take-back that is lost: the remover %s it', async (how, texts, events) => {
  const world = new Timed();
  const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
  await bob.say('one');
  if (how === 'has not seen') await ann.stop();
  await done(world, bob.trip.takeBack(bob.trip.history[0]!.id));
  await bob.stop();
  if (how === 'has not seen') await startAll(world, ann);
  await done(world, ann.trip.remove(bob.id));
  await startAll(world, bob);
  expect([ann.texts, bob.events.map(({ name }) => name)]).toEqual([texts, events]);
  await bob.join(ann);
  await world.settle();
  expect([ann.texts, bob.texts]).toEqual([[], []]);
});

test('a restored device is warned that its take-back is lost if its backup is revoked concurrently', async () => {
  const world = new Timed();
  const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
  await bob.say('one');
  const backup = await bob.node.me.backup();
  await bob.stop();
  const restored = await world.device('Bob', { backup });
  await world.settle();
  await done(world, restored.trip.takeBack(restored.trip.history[0]!.id));
  await stopAll(ann, restored);
  await startAll(world, bob);
  await done(world, bob.node.me.revoke(bob.node.me.backups[0]!.id));
  await startAll(world, ann, restored);
  expect([ann.texts, restored.events.slice(-2).map(({ name }) => name)]).toEqual([['one'], ['revoked', 'removed']]);
});
