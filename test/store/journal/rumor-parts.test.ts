/** A journal inside a database, as in a browser, has an index, so that a start need not read its old records. */
import { Buffer } from 'node:buffer';
import { expect, jest, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { nodeLimits } from '../../../src/base/limits.ts';
import { JOURNAL_RANGE, journalPosition, valueKey } from '../../../src/store/database/key-layout.ts';
import { CHECKPOINT_KEY } from '../../../src/store/journal/write-behind.ts';
import { openStore } from '../../../src/store/open-store.ts';
import type { EventChanges, Store } from '../../../src/store/store.ts';
import { createIdentity } from '../../../src/transport/identity.ts';
import { SEVENTH, versionOf } from '../../support/version.ts';

const PART_BYTES = 200_000;
const PARTS = [1, 2, 3, 4, 5, 6, 7, 8];
const LIMITS = nodeLimits({ maxPayloadWindowBytes: 2 ** 21 });

type Level = MemoryLevel<Uint8Array, Uint8Array>;
const newLevel = (): Level => new MemoryLevel({ keyEncoding: 'view', valueEncoding: 'view' });

/** @returns the store, and how many records with a part its start has read */
async function start(level: Level) {
  const reports: string[] = [];
  const records = await level.iterator(JOURNAL_RANGE).all();
  const iterator = jest.spyOn(level, 'iterator');
  const store = await openStore({ level }, LIMITS, () => 0, { damaged: ({ message }) => reports.push(message) });
  const ranges = iterator.mock.calls.map(([range]) => range as { gte: Uint8Array; lt: Uint8Array });
  iterator.mockRestore();
  const from = journalPosition(ranges.find(({ lt }) => lt === JOURNAL_RANGE.lt)!.gte);
  const read = records.filter(([key, record]) => journalPosition(key) >= from && record.length > PART_BYTES).length;
  return { store, reports, read };
}

const commit = (store: Store, changes: Omit<EventChanges, 'agent'>) =>
  new Promise((done) => store.append({ agent: 'album', ...changes }, done));

async function write(store: Store, parts: readonly number[]) {
  for (const part of parts) {
    const saves = [{ key: `${part}`, value: Buffer.from(`caption ${part}`) }];
    await commit(store, { rumors: [new Uint8Array(PART_BYTES).fill(part)], saves });
  }
}

/** One start. A part is known by the byte that fills it. */
async function visit(level: Level, work?: (store: Store) => Promise<unknown>) {
  const { store, ...costs } = await start(level);
  const found = await store.findRumors('album');
  expect(found.map(({ offset }) => offset)).toEqual(found.map((_, at) => at * PART_BYTES));
  const parts = [];
  for (const { position, length, head } of found) {
    const bytes = await new Promise<Uint8Array | undefined>((done) => store.readRumor(position, length, done));
    parts.push(bytes && Buffer.alloc(PART_BYTES, head).equals(bytes) && bytes[0]);
  }
  await work?.(store);
  await store.close();
  return { ...costs, parts };
}

async function indexed(): Promise<Level> {
  const level = newLevel();
  await visit(level, (store) => write(store, PARTS));
  expect(await visit(level)).toEqual({ read: 8, parts: PARTS, reports: [] });
  return level;
}

async function damage(level: Level, part: number) {
  const records = await level.iterator(JOURNAL_RANGE).all();
  const [key, record] = records.find(([, bytes]) => bytes[1_000] === part)!;
  await level.put(key, record.with(1_000, 0));
}

test('a start reads only the records after the index, and renews it once they are many', async () => {
  const level = await indexed();
  expect(await visit(level, (store) => write(store, [9]))).toEqual({ read: 0, parts: PARTS, reports: [] });
  expect(await visit(level, (store) => write(store, PARTS))).toMatchObject({ read: 1, parts: [...PARTS, 9] });
  expect(await visit(level)).toMatchObject({ read: 9 });
  expect(await visit(level)).toMatchObject({ read: 0, parts: [...PARTS, 9, ...PARTS] });
});

test('a tab that is closed right after its start leaves the index behind', async () => {
  const [level, copy] = [newLevel(), newLevel()];
  await visit(level, (store) => write(store, PARTS));
  const { store } = await start(level);
  for (const [key, value] of await level.iterator().all()) await copy.put(key, value);
  await store.close();
  expect(await visit(copy)).toMatchObject({ read: 0, parts: PARTS });
});

test('a truncation drops segments that the start has not read, and their parts leave the index', async () => {
  const level = await indexed();
  await visit(level, (store) => store.dropRumors(store.direct.journal.oldestEnd!));
  expect(await visit(level)).toEqual({ read: 0, parts: [7, 8], reports: [] });
});

test('a damaged record is never served, is reported when it is read, and the next start removes it', async () => {
  const level = await indexed();
  await damage(level, 2);
  const rest = PARTS.slice(2);
  expect(await visit(level)).toEqual({
    read: 0,
    parts: [1, undefined, ...rest],
    reports: [expect.stringContaining('Restart the node')],
  });
  expect(await visit(level)).toEqual({ read: 8, parts: [1, ...rest], reports: [expect.stringContaining('damaged')] });
  expect(await visit(level)).toEqual({ read: 0, parts: [1, ...rest], reports: [] });
});

test('a purge erases a value from an indexed record, whose part stays readable', async () => {
  const level = await indexed();
  await visit(level, (store) => commit(store, { saves: [{ key: '2', value: undefined }], isErasure: true }));
  const disk = Buffer.concat(await level.values().all());
  expect([disk.includes('caption 2'), disk.includes('caption 3')]).toEqual([false, true]);
  expect(await visit(level)).toEqual({ read: 0, parts: PARTS, reports: [] });
});

test('after a repair, the whole journal is replayed despite the index', async () => {
  const level = await indexed();
  await level.del(CHECKPOINT_KEY);
  expect(await visit(level)).toMatchObject({ read: 8, parts: PARTS });
});

test('an index of another journal is ignored', async () => {
  const [level, key] = [newLevel(), valueKey('~parts')];
  const parts = [...PARTS, ...PARTS].map((part) => part + 100);
  await visit(level, (store) => write(store, parts));
  await level.put(key, (await (await indexed()).get(key))!);
  expect(await visit(level)).toMatchObject({ read: 16, parts });
});

test('release 0.7 may run in between, remove a damaged record, and add rumors', async () => {
  const level = await indexed();
  await damage(level, 1);
  const { createNode, defineMarks, withGossip } = await versionOf(SEVENTH);
  const node = await createNode({ store: level, identity: createIdentity(), listen: false });
  const app = await node.run('chat', withGossip({}, { marks: defineMarks({ line: String }) }));
  await app.publish('line', 'hello');
  await node.close();
  const hasChat = async (store: Store) => expect(await store.findRumors('chat')).not.toEqual([]);
  expect(await visit(level, hasChat)).toEqual({ read: 0, parts: PARTS.slice(1), reports: [] });
});
