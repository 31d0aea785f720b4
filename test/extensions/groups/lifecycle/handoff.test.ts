/** The files and documents of a device that leaves, on whole nodes. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, test } from '@jest/globals';
import { filter, firstValueFrom, toArray } from 'rxjs';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import { documentLibrary } from '../../../../src/extensions/groups/api/document-library.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import { createNode, MemoryNetwork, type Group, type GroupOptions, type HearsayNode } from '../../../../src/index.ts';
import { openDoc } from '../../../../src/integrations/yjs/index.ts';
import { Timed, type Device } from '../support/timed.ts';
import { pause, until } from '../../../support/until.ts';

describe('files, in real folders', () => {
  const root = mkdtempSync(join(tmpdir(), 'hearsay-handoff-'));
  const network = new MemoryNetwork();
  const nodes: HearsayNode[] = [];
  let made = 0;
  afterEach(async () => void (await Promise.all(nodes.splice(0).map((node) => node.close()))));
  afterAll(() => rmSync(root, { recursive: true, force: true }));

  const hosts = new Map<string, string>();

  async function start(storeForFriends = false, host = `host-${(made += 1)}`): Promise<HearsayNode> {
    const where = { transports: [network.transport(host)], listen: `memory://${host}` };
    nodes.push(await createNode({ dir: join(root, host), storeForFriends, ...where }));
    hosts.set(nodes.at(-1)!.id, host);
    return nodes.at(-1)!;
  }

  const restart = (node: HearsayNode): Promise<HearsayNode> => start(false, hosts.get(node.id));

  /** How many files the node stores, in all groups. */
  function filesAt(node: HearsayNode): number {
    const paths = readdirSync(join(root, hosts.get(node.id)!), { recursive: true, encoding: 'utf8' });
    return new Set(paths.flatMap((path) => /[0-9a-f]{64}-\d+/.exec(path) ?? [])).size;
  }

  async function pair(options: GroupOptions = {}) {
    const [annNode, bobNode] = [await start(), await start()];
    const ann = await annNode.group('trip');
    const bob = await bobNode.accept(await ann.invite(), options);
    await firstValueFrom(
      ann.people$.pipe(filter((people) => people.length === 2 && people.every((one) => one.online))),
    );
    return { ann, bob, annNode, bobNode };
  }

  /** Sends a file and leaves at once. @returns the attachment, and the reasons of the `undelivered` events */
  async function sendAndLeave(group: Group, bytes: number, options?: Parameters<Group['leave']>[0]) {
    const events = firstValueFrom(group.events$.pipe(toArray()));
    const photo = await group.attach(new Uint8Array(bytes).fill(7), { name: 'view.jpg' });
    await group.send({ photo });
    await group.leave(options);
    return { photo, warnings: (await events).filter(({ name }) => name === 'undelivered').map(({ reason }) => reason) };
  }

  test.each([
    ['plainly', 20_000],
    ['everywhere', 20_000],
    ['with a successor', 6_000_000],
  ])('a member has a file whose sender left %s right after sending it', async (how, bytes) => {
    const { ann, bob, bobNode } = await pair();
    const options = { everywhere: how === 'everywhere', successor: how === 'with a successor' ? bobNode.id : null };
    const { photo, warnings } = await sendAndLeave(ann, bytes, options);
    expect(warnings).toEqual([]);
    expect((await bob.file(photo).blob({ signal: AbortSignal.timeout(5_000) })).size).toBe(bytes);
  });

  test('a keeper has a file that no member downloaded before its sender left', async () => {
    const { ann, bob, annNode, bobNode } = await pair({ files: { load: 0 } });
    const keeper = await start(true);
    for (const node of [annNode, bobNode]) await node.pals.redeem(await keeper.pals.invite());
    await firstValueFrom(ann.keepers$.pipe(filter((keepers) => keepers.length > 0)));
    const { photo, warnings } = await sendAndLeave(ann, 1_000_000);
    expect(warnings).toEqual([]);
    expect((await bob.file(photo).blob({ signal: AbortSignal.timeout(15_000) })).size).toBe(1_000_000);
  });

  test('leaving takes force if nobody downloads a file, and an event then names the file', async () => {
    const { ann, annNode } = await pair({ files: { load: 0 } });
    await expect(sendAndLeave(ann, 20_000)).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE', value: ['view.jpg'] });
    expect((await sendAndLeave(ann, 20_000, { force: true })).warnings).toEqual([
      expect.stringMatching(/files: view\.jpg$/),
    ]);
    expect(annNode.groups).toEqual([]);
  });

  test('a leaver serves an unsent file after a restart, and deletes it once a member has it', async () => {
    const { ann, annNode, bobNode } = await pair();
    await bobNode.close();
    const { photo } = await sendAndLeave(ann, 600_000, { force: true });
    await (await annNode.group('trip')).leave();
    await annNode.close();
    expect(filesAt(annNode)).toBe(1);
    await restart(annNode);
    const bob = await (await restart(bobNode)).group('trip');
    await until(() => bob.history.length === 1 && bob.people.length === 1, pause);
    expect((await bob.file(photo).blob({ signal: AbortSignal.timeout(20_000) })).size).toBe(600_000);
    await until(() => filesAt(annNode) === 0, pause);
  });

  test('a member who was offline downloads the file that a leaver put into a document', async () => {
    const { ann, annNode, bobNode } = await pair();
    await bobNode.close();
    const photo = await ann.attach(new Uint8Array(200_000).fill(7));
    openDoc(ann, 'notes').getMap('pictures').set('view', photo);
    await ann.leave({ force: true });
    expect(filesAt(annNode)).toBe(1);
    const bob = await (await restart(bobNode)).group('trip');
    await until(() => filesAt(annNode) === 0, pause);
    await annNode.close();
    const pictures = openDoc(bob, 'notes').getMap<typeof photo>('pictures');
    await until(() => pictures.has('view'), pause);
    expect((await bob.file(pictures.get('view')!).blob()).size).toBe(200_000);
  });

  test('a leaver retains no file that a member has downloaded, or that was taken back', async () => {
    const { ann, bob, annNode, bobNode } = await pair();
    const photo = await ann.attach(new Uint8Array(20_000).fill(1));
    await ann.send({ photo });
    await bob.file(photo).blob();
    await until(() => (implementationOf(ann) as GroupHandle).shell.core.unconfirmedData.isEmpty, pause);
    await bobNode.close();
    await ann.send({ photo: await ann.attach(new Uint8Array(20_000).fill(2)) });
    await ann.takeBack(ann.history.at(-1)!.id);
    await ann.leave();
    expect(filesAt(annNode)).toBe(0);
  });

  test('a file is in the outbox as of the commit of its message', async () => {
    const { ann, bobNode } = await pair();
    await bobNode.close();
    const photo = await ann.attach(new Uint8Array(20_000));
    let unsent: unknown;
    await (implementationOf(ann) as GroupHandle).command((core) => {
      core.append({ data: { photo } });
      unsent = [...core.unconfirmedData.files.all.keys()];
    });
    expect(unsent).toEqual([photo.file]);
  });

  test('a leaver who joins again still has a file that nobody had downloaded', async () => {
    const { ann, bob, annNode } = await pair({ files: { load: 0 } });
    const { photo } = await sendAndLeave(ann, 20_000, { force: true });
    expect((await annNode.accept(await bob.invite())).people).toHaveLength(2);
    expect((await bob.file(photo).blob({ signal: AbortSignal.timeout(20_000) })).size).toBe(20_000);
  });

  test('an event names the file of an ephemeral message', async () => {
    const { ann, bobNode } = await pair();
    await bobNode.close();
    const events = firstValueFrom(ann.events$.pipe(toArray()));
    await ann.send(await ann.attach(new Uint8Array(9), { name: 'wave.gif' }), { ephemeral: true });
    await expect(ann.leave()).rejects.toMatchObject({ value: ['wave.gif'] });
    await ann.leave({ force: true });
    expect(await events).toContainEqual({ name: 'undelivered', reason: expect.stringContaining('wave.gif') });
  });

  test('an event names that file after a restart, too', async () => {
    const { ann, annNode, bobNode } = await pair();
    await bobNode.close();
    const gif = await ann.attach(new Uint8Array(9));
    await ann.send(gif, { ephemeral: true });
    await annNode.close();
    const trip = await (await restart(annNode)).group('trip');
    const events = firstValueFrom(trip.events$.pipe(toArray()));
    await trip.leave({ force: true });
    expect(await events).toContainEqual({ name: 'undelivered', reason: expect.stringContaining(gif.file) });
  });

  test("a document takes along a file of an open group's message, and none with another key", async () => {
    const { ann, bob, annNode } = await pair();
    const family = await annNode.group('family');
    const [photo, secret] = await Promise.all([1, 2].map((byte) => family.attach(new Uint8Array(9).fill(byte))));
    await family.send([photo, secret]);
    const event = firstValueFrom(ann.events$);
    openDoc(ann)
      .getArray('photos')
      .push([photo, { ...secret, key: photo!.key }]);
    expect(await event).toMatchObject({ name: 'not-saved' });
    expect((await bob.file(photo!).blob()).size).toBe(9);
    expect(await (implementationOf(ann) as GroupHandle).files.lacks(secret!.file)).toBe(true);
  });

  test("a document that names a closed group's file raises an event", async () => {
    const first = await start();
    const photo = await (await first.group('family')).attach(new Uint8Array(9), { name: 'us.png' });
    await first.close();
    const work = await (await restart(first)).group('work');
    const event = firstValueFrom(work.events$);
    openDoc(work).getMap('cover').set('photo', photo);
    expect(await event).toMatchObject({ name: 'not-saved', reason: expect.stringContaining('us.png') });
  });

  test('after a leave and a new invite, a keeper has an earlier file, or lists it as not kept', async () => {
    const { ann, bob, annNode, bobNode } = await pair();
    const { photo } = await sendAndLeave(ann, 20_000);
    const again = await annNode.accept(await bob.invite(), { files: { load: 0 } });
    await bobNode.close();
    await annNode.pals.redeem(await (await start(true)).pals.invite());
    await until(() => again.keepers.some(({ hasAll }) => hasAll), pause);
    expect([filesAt(annNode), again.keepers[0]?.notKept]).toEqual([0, [photo]]);
  });
});

describe('documents, on a virtual clock', () => {
  const textAt = ({ trip }: Device) => openDoc(trip).getText('text');
  /** Too large for a broadcast, so that only anti-entropy or an upload carries it. */
  const LONG = 'milk'.repeat(100_000);

  test.each(['a member who has it open', 'a member who stores it', 'a keeper'])(
    'a change that was made right before leaving survives at %s',
    async (holder) => {
      const world = new Timed(3);
      const [ann] = await world.group('Ann');
      const bob = await (await world.device('Bob', { storeForFriends: holder === 'a member who stores it' })).join(ann);
      if (holder === 'a keeper') {
        const keeper = await world.device('Keeper', { storeForFriends: true });
        for (const friend of [ann, bob]) await friend.befriend(keeper);
      }
      if (holder === 'a member who has it open') textAt(bob);
      const text = textAt(ann);
      await world.settle();
      text.insert(0, LONG);
      await world.until(ann.trip.leave());
      await ann.stop();
      const copy = textAt(bob);
      await world.settle();
      expect(copy.length).toBe(LONG.length);
      expect(ann.eventNames).not.toContain('undelivered');
    },
  );

  test.each(['online', 'offline'])('an event names a document that an %s member does not take', async (state) => {
    const world = new Timed(3);
    const [ann, bob] = await world.group('Ann', 'Bob');
    if (state === 'offline') await bob.stop();
    openDoc(ann.trip, 'empty');
    openDoc(ann.trip, 'list').getText('text').insert(0, 'milk');
    await world.settle();
    await world.until(ann.trip.leave());
    const warnings = ann.events.filter(({ name }) => name === 'undelivered');
    expect(warnings).toMatchObject([
      { reason: expect.stringMatching(/documents: [^,]*list$/) },
      ...(state === 'offline' ? [{ reason: expect.stringContaining('last messages') }] : []),
    ]);
  });

  test('leave refuses to lose a document that fits no entry', async () => {
    const world = new Timed(3);
    const [ann, bob] = await world.group('Ann', 'Bob');
    await bob.stop();
    textAt(ann).insert(0, LONG.repeat(3));
    await world.settle();
    const refusal = { code: 'HEARSAY_UNREACHABLE', value: ['doc/doc'] };
    await expect(world.until(ann.trip.leave())).rejects.toMatchObject(refusal);
    expect(ann.people).toHaveLength(2);
  });

  test("a document that only a keeper has goes into the leaver's log, also after a restart", async () => {
    const world = new Timed(3);
    const [ann, bob] = await world.group('Ann', 'Bob');
    const keeper = await world.device('Keeper', { storeForFriends: true });
    await ann.befriend(keeper);
    textAt(ann).insert(0, 'milk');
    await world.settle();
    for (const device of [keeper, ann]) await device.stop();
    await world.until((await ann.start()).trip.leave());
    const copy = textAt(bob);
    await world.settle();
    expect(copy.toJSON()).toBe('milk');
  });

  test("a document that is not loaded counts for a keeper's hasAll, and for leave", async () => {
    const world = new Timed(3);
    const [ann] = await world.group('Ann', 'Bob');
    const handle = implementationOf(ann.trip) as GroupHandle;
    await world.until(handle.command(({ unconfirmedData }) => unconfirmedData.documents.add('doc/plan', true)));
    await ann.befriend(await world.device('Keeper', { storeForFriends: true }));
    await world.settle();
    expect(ann.trip.keepers).toMatchObject([{ hasAll: false }]);
    await world.until(ann.trip.leave({ force: true }));
    expect(ann.events).toContainEqual({ name: 'undelivered', reason: expect.stringContaining('doc/plan') });
  });

  test('a device that its sibling took out keeps its unsent document', async () => {
    const world = new Timed(3);
    const [ann] = await world.group('Ann', 'Bob');
    const phone = await ann.link();
    await phone.open();
    await ann.stop();
    textAt(phone).insert(0, 'milk');
    await world.settle();
    await phone.stop();
    await world.until((await ann.start()).trip.leave({ everywhere: true }));
    await phone.start({}, false);
    await world.settle();
    expect([phone.node.me.hidden, ann.eventNames.includes('undelivered')]).toEqual([['trip'], true]);
  });

  test.each([
    [3, 'offline, and has an earlier state'],
    [2, 'offline'],
    [3, 'online, and has never opened it'],
  ] as const)('under v%i, a change survives its leaver although the member is %s', async (version, state) => {
    const world = new Timed(version);
    const [ann, bob] = await world.group('Ann', 'Bob');
    const text = textAt(ann);
    text.insert(0, 'tea');
    if (state.includes('earlier')) textAt(bob);
    await world.settle();
    if (state.startsWith('offline')) await bob.stop();
    text.delete(0, 3);
    text.insert(0, LONG);
    await world.until(ann.trip.leave());
    await ann.stop();
    await ann.start();
    if (state.startsWith('offline')) await bob.start();
    await world.settle();
    await Promise.all([ann.stop(), bob.stop()]);
    await bob.start();
    const copy = textAt(bob);
    await world.settle();
    expect([copy.toJSON() === LONG, bob.people, bob.texts]).toEqual([true, ['Bob: 1'], []]);
  });

  test("a member merges a leaver's document that arrived before the app imported Yjs", async () => {
    const world = new Timed(3);
    const [ann, bob] = await world.group('Ann', 'Bob');
    const { merge } = documentLibrary;
    delete documentLibrary.merge;
    try {
      textAt(ann).insert(0, 'milk');
      await world.until(ann.trip.leave());
      await world.settle();
      await bob.stop();
    } finally {
      documentLibrary.merge = merge!;
    }
    await bob.start();
    const copy = textAt(bob);
    await world.settle();
    expect(copy.toJSON()).toBe('milk');
  });

  test('a malformed document in the log is ignored', async () => {
    const world = new Timed(3);
    const [ann, bob] = await world.group('Ann', 'Bob');
    const text = textAt(bob);
    text.insert(0, 'milk');
    const changes = { id: '~document', isTakenBack: false };
    for (const data of [null, ['doc/doc'], ['doc/doc', new Uint8Array([9, 9, 9])], ['other', new Uint8Array(2)]])
      await world.until((implementationOf(ann.trip) as GroupHandle).command((core) => core.append({ data, changes })));
    await ann.say('after');
    expect([text.toJSON(), bob.texts, bob.events]).toEqual(['milk', ['after'], []]);
  });

  test("the copy on the user's other device does not count if that device leaves, too", async () => {
    const world = new Timed(3);
    const [ann] = await world.group('Ann', 'Bob');
    const laptop = await ann.link();
    await world.settle();
    await laptop.open();
    textAt(laptop);
    textAt(ann).insert(0, 'milk');
    await world.settle();
    await world.until(ann.trip.leave({ everywhere: true }));
    expect(ann.eventNames).toContain('undelivered');
  });
});
