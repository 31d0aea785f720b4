/** The files that a named relay gets, and those of a private group's documents in a backup. */
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { createNode, type Attachment, type Group, type HearsayNode, type NodeOptions } from '../../../../src/index.ts';
import { openDoc, whenSaved } from '../../../../src/integrations/yjs/index.ts';
import '../../../support/cheap-scrypt.ts';
import { next } from '../../../support/nodes.ts';
import { pause, until } from '../../../support/until.ts';

const MIB = 2 ** 20;
const nodes: HearsayNode[] = [];
let home: string;
beforeEach(() => void (home = mkdtempSync(join(tmpdir(), 'hearsay-relayed-'))));
afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.close()));
  rmSync(home, { recursive: true });
});

async function start(name: string, options: NodeOptions = {}): Promise<HearsayNode> {
  const node = await createNode({ dir: join(home, name), name, listen: 'ws://127.0.0.1:0', direct: false, ...options });
  nodes.push(node);
  return node;
}

/** Ann sends files of these sizes in one message, and waits until the relay has decided on each. */
async function sendAtRelay(quotaBytes: number, sizes: readonly number[]) {
  const relay = await start('relay', { relay: 'anybody', storeForAnybody: { maxBytes: 2 ** 30, quotaBytes } });
  const keepers = [relay.addresses[0]!.split('#')[0]!];
  const ann = await start('ann', { keepers, listen: false });
  const album = await ann.group<readonly Attachment[]>('album');
  const link = await album.invite({ for: 'Bob' });
  const files: Attachment[] = [];
  for (const [at, size] of sizes.entries()) files.push(await album.attach(new Uint8Array(size).fill(at)));
  for (let at = 0; at < files.length; at += 16) await album.send(files.slice(at, at + 16));
  await next(album.keepers$, ([keeper]) => keeper?.hasAll === false);
  const [keeper] = await next(album.keepers$, ([keeper]) => keeper?.hasAll === true);
  await ann.close();
  const his = await (await start('bob', { keepers, listen: false })).accept(link);
  return { keeper, files, sizeAtBob: async (file: Attachment) => (await his.file(file).blob()).size };
}

test('a relay gets every file that nobody else has, beyond 8 MiB in all, in one and 64 in number', async () => {
  const sizes = [9 * MIB, 3 * MIB, 3 * MIB, 3 * MIB, ...Array.from({ length: 100 }, (_, at) => at + 1)];
  const { keeper, files, sizeAtBob } = await sendAtRelay(128 * MIB, sizes);
  expect(keeper?.notKept).toBeUndefined();
  expect(await Promise.all(files.slice(0, 8).map(sizeAtBob))).toEqual(sizes.slice(0, 8));
});

test('a refused file has its reason, and leaves its room to the next', async () => {
  const { keeper, files, sizeAtBob } = await sendAtRelay(16 * MIB, [65 * MIB, 9 * MIB, 3 * MIB]);
  expect(keeper).toMatchObject({ notKept: files.slice(0, 2), notKeptReasons: ['too-large', 'full'] });
  expect(await sizeAtBob(files[2]!)).toBe(3 * MIB);
});

test("a backup fetches or names the files of a private group's documents, and fetches an unopened document", async () => {
  const phone = await start('phone');
  const laptop = await start('laptop', { link: await phone.me.link({ confirm: () => true }), showCode() {} });
  const [hers, same] = [await phone.group('home'), await laptop.group('home')];
  const photosIn = (group: Group) => openDoc(group, 'recipes').getMap<Attachment>('photos');
  const [cake, pie] = [await hers.attach(new Uint8Array(10).fill(1)), await hers.attach(new Uint8Array(20).fill(2))];
  openDoc(hers, 'diary').getText().insert(0, 'Monday');
  photosIn(hers).set('cake', cake);
  photosIn(hers).set('pie', pie);
  await until(() => photosIn(same).size === 2, pause);
  await same.file(cake).blob();
  await whenSaved(openDoc(same, 'recipes'));
  const backup = await laptop.me.backup();
  expect(backup.leftOut).toEqual([]);
  await phone.close();
  await same.file(pie).delete();
  const { leftOut } = await laptop.me.backup({ force: true });
  expect(leftOut).toEqual([{ group: 'home', file: pie.file, size: 20, reason: 'not-here' }]);
  await laptop.close();
  const restored = await (await start('new', { backup })).group('home');
  expect([(await restored.file(cake).blob()).size, (await restored.file(pie).blob()).size]).toEqual([10, 20]);
  await until(() => openDoc(restored, 'diary').getText().toJSON() === 'Monday', pause);
});

test('a backup holds a complete file that is still being synced, and names a partial one', async () => {
  const phone = await start('phone');
  const group = await phone.group('home');
  const [cake, pie] = [await group.attach(new Uint8Array(10).fill(1)), await group.attach(new Uint8Array(20).fill(2))];
  await group.send([cake, pie]);
  const [cakePath, piePath] = [await group.file(cake).path(), await group.file(pie).path()];
  for (const path of [cakePath, piePath]) renameSync(`${path}.whole`, `${path}.part`);
  rmSync(piePath);
  writeFileSync(piePath, new Uint8Array(20));
  const backup = await phone.me.backup();
  expect(backup.leftOut).toMatchObject([{ file: pie.file, reason: 'not-here' }]);
  await phone.close();
  const restored = await (await start('new', { backup })).group('home');
  expect((await restored.file(cake).blob()).size).toBe(10);
});
