/** Directories, backups and nodes of 0.3, with objects among friends and in a group, with and without `snapshot`. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { Level } from 'level';
import * as today from '../../src/index.ts';
import type { Backup, HearsayNode, NodeOptions } from '../../src/index.ts';
import { spawnFixture } from '../support/child.ts';
import { THIRD, versionOf } from '../support/version.ts';
import { runList, texts, type List } from './fixtures/list.ts';

/** 0.3 packs a segment after 1,100 calls. */
const ALL = texts('old', 1_200);
const root = mkdtempSync(join(tmpdir(), 'hearsay-format-'));
const open: HearsayNode[] = [];
let old: typeof today;
let backup: Backup;

async function start(library: typeof today, dir: string, options: NodeOptions = {}, link?: string) {
  const node = await library.createNode({ dir, listen: 'ws://127.0.0.1:0', storeForFriends: false, ...options });
  open.push(node);
  const group = await (link === undefined ? node.group('trip') : node.accept(link));
  const lists: List[] = [];
  for (const place of [undefined, group])
    for (const hasSnapshot of [true, false]) lists.push(await runList(library, node, place, hasSnapshot));
  return { node, group, lists };
}

const newDir = (): string => mkdtempSync(join(root, 'node-'));
const closeAll = async (): Promise<void> => void (await Promise.all(open.splice(0).map((node) => node.close())));

function copyOf(name: string, to = newDir()): string {
  cpSync(join(root, name), to, { recursive: true, filter: (path) => !path.endsWith('.sock') });
  return to;
}

async function expectWhole(dir: string, options?: NodeOptions): Promise<void> {
  const { group, lists } = await start(today, dir, options);
  for (const list of lists) expect(list.items()).toEqual(ALL);
  await closeAll();
  expect(group.history.map(({ data }) => data)).toEqual(['hello']);
}

beforeAll(async () => {
  old = await versionOf(THIRD);
  const { node, group, lists } = await start(old, join(root, 'closed'));
  await group.send('hello');
  for (const list of lists) await list.add(ALL);
  copyOf('closed', join(root, 'crashed'));
  backup = await node.me.backup();
  await closeAll();
});
afterEach(closeAll);
afterAll(() => rmSync(root, { recursive: true }));

test.each(['closed', 'crashed'])(
  'the directory of a %s node opens whole twice, and its logs are cold',
  async (name) => {
    const dir = copyOf(name);
    await expectWhole(dir);
    await expectWhole(dir);
    const db = new Level(join(dir, 'db'));
    const cold = (await db.keys({ gte: 'c', lt: 'd' }).all()).map((key) => key.replaceAll('\0', ''));
    await db.close();
    expect(['block/', 'segment/'].map((kind) => cold.filter((key) => key.includes(kind)).length)).toEqual([9, 8]);
  },
);

test('a directory opens whole after a kill at each write of its migration', async () => {
  let writes = 0;
  for (let signal: string | null = 'SIGKILL'; signal === 'SIGKILL';) {
    const dir = copyOf('closed');
    writes += 1;
    ({ signal } = await spawnFixture('store/fixtures/killed-migration', [dir, String(writes)]).ended);
    await expect(start(old, dir)).rejects.toMatchObject({ code: 'HEARSAY_NEWER_SCHEMA' });
    await expectWhole(dir);
  }
  expect(writes).toBeGreaterThan(3);
});

test('a backup opens whole, and 0.3 asks for an update when it gets the next one', async () => {
  const dir = newDir();
  await expectWhole(dir, { backup });
  const next = await (await start(today, dir)).node.me.backup();
  await expect(start(old, newDir(), { backup: next })).rejects.toThrow('Update hearsay');
  await expectWhole(newDir(), { backup: next });
});

test.each(['newcomer', 'inviter'])('two nodes converge if the %s runs 0.3', async (who) => {
  const ann = await start(who === 'inviter' ? old : today, copyOf('closed'));
  const bob = await start(who === 'inviter' ? today : old, newDir(), {}, await ann.group.invite());
  for (const [i, ours] of ann.lists.entries()) {
    const both = [ours, bob.lists[i]!];
    for (const list of both) await list.has(ALL.length);
    for (const [turn, writer] of both.entries()) {
      await writer.add([`new${turn}`]);
      for (const list of both) await list.has(ALL.length + turn + 1);
    }
    for (const list of both) expect(list.items()).toEqual([...ALL, 'new0', 'new1']);
  }
});
