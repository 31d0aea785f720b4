/** A journal inside a database, as in a browser, has an index, so that a start need not read its old records. */
import { Buffer } from 'node:buffer';
import { expect, jest, test } from '@jest/globals';
import { valueKey } from '../../../src/store/database/key-layout.ts';
import { CHECKPOINT_KEY } from '../../../src/store/journal/write-behind.ts';
import { commit, damage, indexed, newLevel, PARTS, start, visit, write } from './indexed-journal.ts';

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

test('the list of parts follows writes and truncations, and a further look at it reads no record', async () => {
  const level = await indexed();
  const { store } = await start(level);
  await store.findRumors('album');
  await write(store, [9]);
  await store.dropRumors(store.direct.journal.oldestEnd!);
  const iterator = jest.spyOn(level, 'iterator');
  const parts = await store.findRumors('album');
  expect(iterator).not.toHaveBeenCalled();
  iterator.mockRestore();
  await store.close();
  const next = await start(level);
  expect([parts.length, parts]).toEqual([3, await next.store.findRumors('album')]);
  await next.store.close();
});
