/** A file that this device has shared reaches the keeper or is named as missing, whatever names it. On whole nodes. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { afterAll, afterEach, describe, expect, test } from '@jest/globals';
import * as Y from 'yjs';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import { createNode, MemoryNetwork, type Attachment, type Group, type HearsayNode } from '../../../../src/index.ts';
import { HearsayProvider, openDoc, whenSaved } from '../../../../src/integrations/yjs/index.ts';
import { befriend, next } from '../../../support/nodes.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-shared-files-'));
const nodes: HearsayNode[] = [];
afterEach(async () => void (await Promise.all(nodes.splice(0).map((node) => node.close()))));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const PHOTO = new Uint8Array(40_000).fill(7);
const SAFE = "Cat's computer keeps your messages. You can go offline.";
const video = (trip: Group): Promise<Attachment> => trip.attach(new Uint8Array(9 * 2 ** 20), { name: 'video.mp4' });
const handleOf = (trip: Group): GroupHandle => implementationOf(trip) as GroupHandle;
const outboxOf = (trip: Group) => handleOf(trip).shell.core.unconfirmedData;
const sharedIn = (trip: Group): string[] => outboxOf(trip).sharedFiles.all.map(({ attachment }) => attachment.name);

/** Ann and Bob are in a group, and both know the keeper Cat. All three are online. */
async function friends() {
  const [network, dir] = [new MemoryNetwork(), mkdtempSync(join(root, 'friends-'))];
  const start = async (name: string): Promise<HearsayNode> => {
    const where = { transports: [network.transport(name)], listen: `memory://${name}` };
    nodes.push(await createNode({ dir: join(dir, name), name, storeForFriends: name === 'Cat', ...where }));
    return nodes.at(-1)!;
  };
  const [ann, bob, cat] = [await start('Ann'), await start('Bob'), await start('Cat')];
  const hers = await ann.group('trip', { retention: { messages: 3 } });
  const his = await bob.accept(await hers.invite(), { retention: { messages: 3 } });
  await befriend(cat, ann);
  await hers.send('hello');
  await next(hers.keepers$, () => ann.reach.offline === SAFE);
  /** Starts a member, and waits until the keeper has all that it will get. */
  const visit = async (name: string) => {
    const node = await start(name);
    const trip = await node.group('trip');
    await next(trip.keepers$, ([keeper]) => keeper?.hasAll === true);
    return { node, trip };
  };
  /** Restarts Ann while only the keeper is online, and closes her again. @returns her last sentence */
  const annVisitsKeeper = async (): Promise<string | undefined> => {
    for (const node of [ann, bob, cat]) await node.close();
    await start('Cat');
    const { node } = await visit('Ann');
    const { offline } = node.reach;
    await node.close();
    return offline;
  };
  return { ann, bob, cat, hers, his, visit, annVisitsKeeper };
}

/** The group of a node that meets nobody. */
async function alone(): Promise<Group> {
  const transports = [new MemoryNetwork().transport('alone')];
  nodes.push(await createNode({ dir: mkdtempSync(join(root, 'alone-')), transports, listen: false }));
  return nodes.at(-1)!.group('trip', { retention: { messages: 3 } });
}

/** Loads a file, unless nobody has it. */
async function expectPhoto(trip: Group, attachment: Attachment): Promise<void> {
  const file = trip.file(attachment);
  const blob = file.blob();
  blob.catch(() => undefined);
  const end = await next(file.progress$, (now) => now.isUnavailable === true || now.loadedBytes === PHOTO.length);
  expect(end.isUnavailable).toBeUndefined();
  expect(Buffer.from(await (await blob).arrayBuffer()).equals(PHOTO)).toBe(true);
}

async function bury(trip: Group): Promise<void> {
  for (let i = 0; i < 10; i += 1) await trip.send(i);
}

describe('the file of a pruned message', () => {
  test('reaches the keeper, and from there a member who has pruned the message, too', async () => {
    const { bob, cat, hers, visit, annVisitsKeeper } = await friends();
    for (const node of [bob, cat]) await node.close();
    const photo = await hers.attach(PHOTO);
    await hers.send({ photo });
    await bury(hers);
    expect(await annVisitsKeeper()).toBe(SAFE);
    const { trip } = await visit('Bob');
    await next(trip.history$, (messages) => messages.at(-1)?.data === 9);
    expect(trip.history).toHaveLength(3);
    await expectPhoto(trip, photo);
  });

  test('is named if the keeper does not take it, until it is taken back', async () => {
    const { ann, bob, hers } = await friends();
    await bob.close();
    await hers.send(await video(hers));
    const { id } = hers.history.at(-1)!;
    await bury(hers);
    await next(hers.history$, (messages) => messages.length === 3);
    await next(hers.keepers$, ([keeper]) => keeper?.hasAll === true);
    expect(ann.reach.offline).toMatch(/but not video\.mp4/);
    await hers.takeBack(id);
    await next(hers.keepers$, () => ann.reach.offline === SAFE);
    expect([sharedIn(hers), outboxOf(hers).files.all.size]).toEqual([[], 0]);
  });
});

test('a file leaves the outbox when an edit replaces it, or the app deletes it', async () => {
  const hers = await alone();
  await hers.send(await hers.attach(PHOTO, { name: 'first' }));
  const second = await hers.attach(PHOTO.subarray(1), { name: 'second' });
  await hers.edit(hers.history.at(-1)!.id, second);
  expect([sharedIn(hers), [...outboxOf(hers).files.all.keys()]]).toEqual([['second'], [second.file]]);
  await hers.file(second).delete();
  expect([sharedIn(hers), outboxOf(hers).files.all.size]).toEqual([[], 0]);
});

describe('a file that only a document names', () => {
  test('reaches the keeper while the document is closed, also if a member has confirmed a copy', async () => {
    const { cat, hers, his, visit, annVisitsKeeper } = await friends();
    await cat.close();
    const [doc, photo] = [openDoc(hers), await hers.attach(PHOTO)];
    doc.getMap('note').set('photo', photo);
    await whenSaved(doc);
    await expectPhoto(his, photo);
    await handleOf(hers).command(({ unconfirmedData }) => unconfirmedData.files.delete(photo.file));
    await his.file(photo).delete();
    expect(await annVisitsKeeper()).toBe(SAFE);
    await expectPhoto((await visit('Bob')).trip, photo);
  });

  test('is named if the keeper does not take it, for as long as the document has it', async () => {
    const { ann, bob, hers } = await friends();
    await bob.close();
    const [doc, film] = [openDoc(hers), await video(hers)];
    const note = doc.getMap('note');
    const missingAfter = async (change: () => void): Promise<readonly string[]> => {
      doc.transact(change);
      await whenSaved(doc);
      await setImmediate();
      return hers.keepers[0]!.notKept?.map(({ name }) => name) ?? [];
    };
    expect(await missingAfter(() => note.set('text', 'A draft is not shared.'))).toEqual([]);
    expect(await missingAfter(() => note.set('a', film))).toEqual(['video.mp4']);
    expect(await missingAfter(() => note.set('b', film))).toEqual(['video.mp4']);
    expect(await missingAfter(() => note.delete('b'))).toEqual(['video.mp4']);
    expect(await missingAfter(() => note.delete('a'))).toEqual([]);
    expect(outboxOf(hers).files.all.size).toBe(0);
    await missingAfter(() => note.set('a', film));
    await next(hers.keepers$, ([keeper]) => keeper?.hasAll === true);
    expect(ann.reach.offline).toMatch(/but not video\.mp4/);
  });

  test("enters the outbox from wherever it stands, unless it is another member's", async () => {
    const [hers, his] = [await alone(), await alone()];
    const doc = openDoc(hers);
    await doc.whenSynced;
    const attach = (name: string): Promise<Attachment> => hers.attach(Buffer.from(name), { name });
    doc.getArray('list').push(['text', { nested: [await attach('array')] }]);
    doc.getText('text').insertEmbed(0, { image: await attach('embed') });
    doc.getText('text').insert(0, 'link', { to: await attach('format') });
    doc.getMap('map').set('spread', new Y.Map(Object.entries(await attach('map'))));
    doc.getMap('map').set('his', await his.attach(PHOTO, { name: 'his' }));
    await whenSaved(doc);
    expect(sharedIn(hers).sort()).toEqual(['array', 'embed', 'format', 'map']);
  });

  test('enters the outbox from a document that was filled earlier, or is disconnected', async () => {
    const hers = await alone();
    const doc = new Y.Doc();
    doc.getMap('note').set('a', await hers.attach(PHOTO, { name: 'earlier' }));
    const provider = new HearsayProvider(hers, doc);
    await doc.whenSynced;
    provider.disconnect();
    doc.getMap('note').set('b', await hers.attach(PHOTO.subarray(1), { name: 'disconnected' }));
    await provider.whenSaved;
    expect(sharedIn(hers)).toEqual(['earlier', 'disconnected']);
    provider.destroy();
  });
});

test('only the latest confirmed files stay listed, and none of a message that was pruned in an empty group', async () => {
  const hers = await alone();
  const photo = await hers.attach(PHOTO);
  const many = Array.from({ length: 70 }, (_, i) => ({ ...photo, key: String(i).padStart(43, '0') }));
  const save = (trip: Group) => handleOf(trip).command(({ unconfirmedData }) => unconfirmedData.save());
  await hers.send(many);
  await save(hers);
  expect(sharedIn(hers)).toHaveLength(70);
  await handleOf(hers).command(({ unconfirmedData }) => unconfirmedData.files.delete(photo.file));
  await save(hers);
  expect(sharedIn(hers)).toHaveLength(64);

  await hers.send(await hers.attach(PHOTO, { name: 'pruned' }));
  await bury(hers);
  await hers.send(await hers.attach(PHOTO.subarray(1), { name: 'stored' }));
  await save(hers);
  expect(sharedIn(hers)).toEqual(['stored']);
});
