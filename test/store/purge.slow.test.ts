/** Physical erasure, on real LevelDB directories. */
import { createHash } from 'node:crypto';
import { mkdir, mkdtemp, readdir, rm, rmdir, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { Level } from 'level';
import { MemoryLevel } from 'memory-level';
import { nodeLimits } from '../../src/base/limits.ts';
import { eraseAgent } from '../../src/store/agent-state-deletion.ts';
import type { StoreLocation } from '../../src/store/database/open-database.ts';
import { openStore } from '../../src/store/open-store.ts';
import { PURGE_DELAY_MS, PURGE_INTERVAL_MS } from '../../src/store/purge/purger.ts';
import type { Store } from '../../src/store/store.ts';
import { spawnFixture } from '../support/child.ts';
import { filesWith } from '../support/raw-files.ts';
import { AGENT, commit, event, idOf, replayed, rumorsOf, stateAfter } from './fixtures/events.ts';

const noise = (seed: string, outputLength = 48): Uint8Array =>
  Uint8Array.from(createHash('shake256', { outputLength }).update(seed).digest());
const [SECRET, RUMOR] = [noise('secret'), noise('rumor')];

let dir: string;
let damages: unknown[];
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'hearsay-purge-'));
  damages = [];
});
afterEach(async () => {
  jest.useRealTimers();
  await rm(dir, { recursive: true });
});

const open = (location: StoreLocation = { dir }): Promise<Store> =>
  openStore(location, nodeLimits(), () => Date.now(), { damaged: (error) => damages.push(error.value) });

/** One record holds the secret, a rumor, an id and values that stay. */
async function fill(store: Store): Promise<void> {
  const first = event(1);
  await commit(store, { ...first, saves: [...first.saves!, { key: 'secret', value: SECRET }], rumors: [RUMOR] });
  await replayed(store, AGENT);
}

const erase = (store: Store, key = 'secret'): Promise<unknown> =>
  commit(store, { agent: AGENT, saves: [{ key, value: undefined }], isErasure: true });

async function expectTheRest(location?: StoreLocation): Promise<void> {
  const store = await open(location);
  expect(await store.readAgent(AGENT)).toEqual(stateAfter(1));
  expect((await rumorsOf(store, AGENT)).map(({ part }) => Uint8Array.from(part))).toEqual([RUMOR]);
  expect(await replayed(store, AGENT)).toEqual([idOf(1)]);
  await store.close();
}

const useFakeClock = (): unknown => jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick', 'queueMicrotask'] });

/** Lets the delay pass, and waits for the purge that begins then. */
async function purged(store: Store): Promise<void> {
  await jest.advanceTimersByTimeAsync(PURGE_DELAY_MS + 1);
  while ((await store.readMeta('~unpurged'))?.length !== '[]'.length) await new Promise(setImmediate);
  await store.flush();
  await new Promise(setImmediate);
}

test('a deleted value stays in the files unless the commit is an erasure', async () => {
  const store = await open();
  await fill(store);
  await commit(store, { agent: AGENT, saves: [{ key: 'secret', value: undefined }] });
  await store.close();
  expect(filesWith(dir, SECRET)).toHaveLength(2);
});

test.each([
  { has: 'the value', isDeleted: false },
  { has: 'no value left', isDeleted: true },
])('erasing an agent that has $has purges all that it ever saved', async ({ isDeleted }) => {
  let store = await open();
  await commit(store, { agent: AGENT, saves: [{ key: 'secret', value: SECRET }] });
  store = await store.close().then(() => open());
  if (isDeleted) await commit(store, { agent: AGENT, saves: [{ key: 'secret', value: undefined }] });
  await eraseAgent(store, AGENT);
  await store.close();
  expect([filesWith(dir, SECRET), damages]).toEqual([[], []]);
});

test.each([
  { where: "LevelDB's log", restarts: 0 },
  { where: 'a table', restarts: 1 },
])('closing purges an erased value from the journal and from $where, and nothing else', async ({ restarts }) => {
  let store = await open();
  await fill(store);
  if (restarts > 0) store = await store.close().then(() => open());
  await erase(store);
  await store.close();
  expect(filesWith(dir, SECRET)).toEqual([]);
  await expectTheRest();
  expect(damages).toEqual([]);
});

test('overwritten values leave an agent that fills many tables', async () => {
  const store = await open();
  const save = (i: number, seed: string): Promise<unknown> =>
    commit(store, { agent: AGENT, saves: [{ key: `${i}`, value: noise(`${seed} ${i}`, 100_000) }] });
  for (let i = 100; i < 220; i += 1) {
    await save(i, 'before');
    await replayed(store, AGENT);
    if (i % 10 === 0) await save(i, 'after');
  }
  await erase(store);
  await store.close();
  for (let i = 100; i < 220; i += 10) expect(filesWith(dir, noise(`before ${i}`))).toEqual([]);
  expect(filesWith(dir, noise('before 101'))).toHaveLength(2);
});

test('a running store purges after the delay, and only four times an hour once ten purges ran in a row', async () => {
  useFakeClock();
  const store = await open();
  const saveAndErase = async (seed: string): Promise<void> => {
    await commit(store, { agent: AGENT, saves: [{ key: seed, value: noise(seed) }] });
    await erase(store, seed);
  };
  for (let i = 0; i < 10; i += 1) {
    await saveAndErase(`${i}`);
    await purged(store);
    expect(filesWith(dir, noise(`${i}`))).toEqual([]);
  }
  await saveAndErase('late');
  // Each purge begins with a flush.
  const flush = jest.spyOn(store, 'flush');
  await jest.advanceTimersByTimeAsync(PURGE_INTERVAL_MS / 2);
  expect(flush).not.toHaveBeenCalled();
  expect(filesWith(dir, noise('late'))).not.toEqual([]);
  await jest.advanceTimersByTimeAsync(PURGE_INTERVAL_MS / 2);
  await purged(store);
  expect(filesWith(dir, noise('late'))).toEqual([]);
  await store.close();
});

test.each(['redo log', 'record'])('a crash that tears the %s loses nothing, and the next run purges', async (torn) => {
  const store = await open();
  await fill(store);
  await store.close();
  const child = spawnFixture('store/fixtures/torn-purge', [dir, torn]);
  expect([await child.ended, child.output]).toEqual([{ code: null, signal: 'SIGKILL' }, []]);
  expect(filesWith(dir, SECRET)).not.toEqual([]);
  await expectTheRest();
  expect([filesWith(dir, SECRET), damages]).toEqual([[], []]);
  expect(await readdir(join(dir, 'db'))).not.toContain('redo');
});

test('a purge that cannot write loses nothing, and the next run makes up for it', async () => {
  const store = await open();
  await fill(store);
  await mkdir(join(dir, 'db', 'redo'));
  await erase(store);
  await store.close();
  expect(filesWith(dir, SECRET)).not.toEqual([]);
  await rmdir(join(dir, 'db', 'redo'));
  await expectTheRest();
  expect(filesWith(dir, SECRET)).toEqual([]);
});

test('a purge does not count while a reader of ids pins the tables', async () => {
  const store = await open();
  await fill(store);
  await store.replay(AGENT)[Symbol.asyncIterator]().next();
  await erase(store);
  await store.close();
  await expectTheRest();
  expect(filesWith(dir, SECRET)).toEqual([]);
});

test('a repair after a purge replays the journal to the same state', async () => {
  const store = await open();
  await fill(store);
  await erase(store);
  await store.close();
  await writeFile(join(dir, 'db', 'CURRENT'), 'damaged');
  await expectTheRest();
  expect(damages).toMatchObject([{ outcome: 'repaired' }]);
});

test("an erased value leaves the files of the caller's LevelDB", async () => {
  const level = new Level(dir);
  const store = await open({ level });
  await fill(store);
  await erase(store);
  await store.close();
  expect(filesWith(dir, SECRET)).toEqual([]);
  await expectTheRest({ level });
  await level.close();
});

test('an erased value leaves all values of a database that cannot be compacted', async () => {
  const level = new MemoryLevel<Buffer, Buffer>({ valueEncoding: 'buffer' });
  const store = await open({ level });
  await fill(store);
  await erase(store);
  await store.close();
  expect((await level.values().all()).filter((value) => value.includes(Buffer.from(SECRET)))).toEqual([]);
  await expectTheRest({ level });
});
