/** A backup holds the user's own files, and says which it leaves out. */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, test } from '@jest/globals';
import * as today from '../../../src/index.ts';
import type { Attachment, Backup, Group, HearsayNode } from '../../../src/index.ts';
import { next } from '../../support/nodes.ts';
import { SECOND, versionOf } from '../../support/version.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-backup-files-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const nodes: HearsayNode[] = [];
afterEach(async () => void (await Promise.all(nodes.splice(0).map((node) => node.close()))));

const network = new today.MemoryNetwork();
const MIB = 2 ** 20;
let made = 0;

async function start(backup?: Backup, { createNode }: typeof today = today): Promise<HearsayNode> {
  const name = `host-${(made += 1)}`;
  const where = { dir: join(root, name), transports: [network.transport(name)], listen: `memory://${name}` };
  nodes.push(await createNode({ ...where, ...(backup && { backup }) }));
  return nodes.at(-1)!;
}

async function send(group: Group, name: string, size: number): Promise<Attachment> {
  const attachment = await group.attach(new Uint8Array(size).fill(name.charCodeAt(0)), { name });
  await group.send(attachment);
  return attachment;
}

const textOf = async (group: Group, attachment: Attachment): Promise<string> =>
  (await group.file(attachment).blob()).text();

test('own files come back with nobody online, also of a closed group; those of friends and taken-back ones stay out', async () => {
  const [ann, bob] = [await start(), await start()];
  const [album, trip] = [await ann.group('album'), await ann.group('trip')];
  const his = await send(await bob.accept(await trip.invite()), 'bobs.jpg', 300_000);
  await trip.file(his).blob();
  const [scan, view, draft] = [
    await send(album, 's', 3),
    await send(trip, 'v', 4),
    await trip.attach(Buffer.from('d')),
  ];
  await album.close();
  await send(trip, 'wrong.jpg', 300_000);
  await trip.takeBack(trip.history.at(-1)!.id);
  const backup = await ann.me.backup();
  expect(backup.leftOut).toEqual([]);
  expect(backup.data.length).toBeLessThan(100_000);
  await Promise.all([ann.close(), bob.close()]);
  const again = await start(backup);
  const [sameAlbum, sameTrip] = [await again.group('album'), await again.group('trip')];
  const texts = [textOf(sameAlbum, scan), textOf(sameTrip, view), textOf(sameTrip, draft)];
  expect(await Promise.all(texts)).toEqual(['sss', 'vvvv', 'd']);
});

test('a backup names the files that it has no room for, after those of private groups, and those that are damaged', async () => {
  const [ann, bob] = [await start(), await start()];
  const [album, trip] = [await ann.group('album'), await ann.group('trip')];
  await bob.accept(await trip.invite(), { files: { load: 1 } });
  await next(trip.people$, ({ length }) => length === 2);
  await send(album, 'scan.jpg', 2 * MIB);
  const [film, changed] = [await send(trip, 'film.mp4', 63 * MIB), await send(trip, 'changed.txt', 3)];
  const path = await trip.file(changed).path();
  chmodSync(path, 0o600);
  writeFileSync(path, 'abc');
  const { leftOut, data } = await ann.me.backup();
  expect([...leftOut].sort((a, b) => a.size - b.size)).toEqual([
    { group: 'trip', file: changed.file, size: 3, name: 'changed.txt', reason: 'not-here' },
    { group: 'trip', file: film.file, size: 63 * MIB, name: 'film.mp4', reason: 'no-room' },
  ]);
  expect(Math.floor(data.length / MIB)).toBe(2);
});

test('a backup of release 9ff840f opens, also from an ArrayBuffer, and that release opens one with files', async () => {
  const second = await versionOf(SECOND);
  const old = await start(undefined, second);
  await (await old.group('notes')).send('Buy stamps');
  const { data, words } = await old.me.backup();
  await old.close();
  const ann = await start({ data: new Uint8Array(data).buffer as unknown as Uint8Array, words });
  const notes = await ann.group('notes');
  const scan = await send(notes, 's', 3);
  const backup = await ann.me.backup();
  await ann.close();
  const { history } = await (await start(backup, second)).group('notes');
  expect(history.map((message) => message.data)).toEqual(['Buy stamps', scan]);
});
