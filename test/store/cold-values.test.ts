import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { Level } from 'level';
import { MemoryLevel } from 'memory-level';
import type { HearsayError } from '../../src/base/errors.ts';
import { nodeLimits } from '../../src/base/limits.ts';
import { eraseAgent } from '../../src/store/agent-state-deletion.ts';
import { SHORT_LOG_BYTES, stubbedLength, VERIFIED_AT_START_BYTES } from '../../src/store/cold-values.ts';
import { VIEW } from '../../src/store/database/abstract-level-operations.ts';
import { agentKey, AgentPart, coldKey } from '../../src/store/database/key-layout.ts';
import type { StoreLocation } from '../../src/store/database/open-database.ts';
import { openStore } from '../../src/store/open-store.ts';
import type { Store } from '../../src/store/store.ts';
import { AGENT, commit } from './fixtures/events.ts';

const KEY = '/object/segment/1';
const VALUE = new Uint8Array(2_000).fill(7);
const BALLAST = { '/object/segment/0': new Uint8Array(VERIFIED_AT_START_BYTES) };

let dir: string;
let reports: HearsayError[];
beforeEach(() => void ([dir, reports] = [mkdtempSync(join(tmpdir(), 'hearsay-cold-')), []]));
afterEach(() => rmSync(dir, { recursive: true }));

async function using<T>(location: StoreLocation, work: (store: Store) => T | Promise<T>): Promise<T> {
  const store = await openStore(location, nodeLimits(), () => 0, { damaged: (error) => reports.push(error) });
  try {
    return await work(store);
  } finally {
    await store.close();
  }
}

const saving =
  (values: Record<string, Uint8Array | undefined>, isErasure = false) =>
  (store: Store) =>
    commit(store, { agent: AGENT, saves: Object.entries(values).map(([key, value]) => ({ key, value })), isErasure });
const reading = (store: Store): Uint8Array => store.readCold(AGENT, KEY);
const files = (): string[] => readdirSync(join(dir, 'db')).map((file) => join(dir, 'db', file));

async function spoil(how: 'changed' | 'missing'): Promise<void> {
  const [db, key] = [
    new Level<Uint8Array, Uint8Array>(join(dir, 'db'), VIEW),
    coldKey(agentKey(AGENT, AgentPart.saved, KEY)),
  ];
  await (how === 'missing' ? db.del(key) : db.put(key, (await db.get(key)).fill(8, 0, 1)));
  await db.close();
}

test('a cold value is readable before, during and after its write to the database', async () => {
  const level = new MemoryLevel();
  await using({ level }, async (store) => {
    await saving({ [KEY]: VALUE })(store);
    const read = [reading(store)];
    const batch = level.batch.bind(level) as (...given: unknown[]) => Promise<void>;
    const readFirst = (...given: unknown[]) => (read.push(reading(store)), batch(...given));
    jest.spyOn(level, 'batch').mockImplementationOnce(readFirst as never);
    await store.dropRumors(0);
    expect([...read, reading(store)]).toEqual([VALUE, VALUE, VALUE]);
  });
});

test('only a reader that asks for stubs gets them, and only from a database that reads synchronously', async () => {
  const level = new MemoryLevel();
  await using({ level }, saving({ [KEY]: VALUE, other: VALUE }));
  const stubs = async (store: Store) => [...(await store.readAgent(AGENT, 'stubs'))!.saved.values()];
  expect((await using({ level }, stubs)).map(stubbedLength)).toEqual([VALUE.length, undefined]);
  expect((await using({ level }, (store) => store.readAgent(AGENT)))!.saved.get(KEY)).toEqual(VALUE);
  expect(await using({ level }, (store) => store.readValues(AGENT, [KEY]))).toEqual([VALUE]);
  Object.assign(level.supports, { getSync: false });
  expect(await using({ level }, stubs)).toEqual([VALUE, VALUE]);
});

test.each([
  ['short', {}, false],
  ['long', { '/object/segment/0': new Uint8Array(SHORT_LOG_BYTES) }, true],
])('a start preloads a log only if it is short: %s', async (_, others, readsSingly) => {
  const level = new MemoryLevel();
  await using({ level }, saving({ ...others, [KEY]: VALUE }));
  const getSync = jest.spyOn(level, 'getSync');
  expect(await using({ level }, reading)).toEqual(VALUE);
  expect(getSync.mock.calls.length > 0).toBe(readsSingly);
});

test('a preloaded value that changes is read anew, before and after its write to the database', async () => {
  const [level, changed] = [new MemoryLevel(), VALUE.map(() => 8)];
  await using({ level }, saving({ [KEY]: VALUE }));
  await using({ level }, async (store) => {
    await saving({ [KEY]: changed })(store);
    const before = reading(store);
    await store.dropRumors(0);
    expect([before, reading(store)]).toEqual([changed, changed]);
  });
});

test('a read fails with a code while the database reopens, and after the store has closed', async () => {
  const level = new MemoryLevel();
  await using({ level }, saving({ [KEY]: VALUE }));
  const closed = await using({ level }, async (store) => {
    expect(reading(store)).toEqual(VALUE);
    await level.close();
    expect(() => reading(store)).toThrow(expect.objectContaining({ code: 'HEARSAY_STORE_FAILED' }));
    await level.open();
    expect(reading(store)).toEqual(VALUE);
    return store;
  });
  expect(() => reading(closed)).toThrow(expect.objectContaining({ code: 'HEARSAY_CLOSED' }));
});

test.each(['changed', 'missing'] as const)('a start repairs a %s cold value from the journal', async (how) => {
  await using({ dir }, saving({ [KEY]: VALUE }));
  await spoil(how);
  expect(await using({ dir }, reading)).toEqual(VALUE);
  expect(reports).toMatchObject([{ value: { outcome: 'repaired', lost: ['1 entries of agents'] } }]);
});

test('a start does not read a long log; a read reports its damage, and the next start removes the value', async () => {
  await using({ dir }, saving({ ...BALLAST, [KEY]: VALUE }));
  await spoil('changed');
  for (const file of files()) if (file.includes('journal-')) rmSync(file);
  await using({ dir }, () => undefined);
  expect(reports.splice(0)).toMatchObject([{ value: { found: expect.stringContaining('the journal lacks') } }]);
  await using({ dir }, (store) => {
    expect(reports).toEqual([]);
    expect(() => reading(store)).toThrow(expect.objectContaining({ code: 'HEARSAY_STORE_DAMAGED' }));
  });
  const state = await using({ dir }, (store) => store.readAgent(AGENT));
  expect([...state!.saved.keys()]).toEqual(Object.keys(BALLAST));
  expect(reports).toMatchObject([{ message: expect.stringContaining('Restart') }, { value: { outcome: 'repaired' } }]);
});

test.each<[string, (store: Store) => Promise<unknown>]>([
  ['deleted', saving({ [KEY]: undefined }, true)],
  ['replaced by a small value', saving({ [KEY]: Uint8Array.of(1) }, true)],
  ['replaced by a cold value', saving({ [KEY]: VALUE }, true)],
  ['erased with its agent', (store) => eraseAgent(store, AGENT)],
])('a purge leaves no byte of a cold value that was %s', async (_, erase) => {
  const secret = randomBytes(2_000);
  const tablesAndJournals = () => files().filter((file) => readFileSync(file).includes(secret.subarray(900, 920)));
  await using({ dir }, saving({ [KEY]: secret }));
  expect(tablesAndJournals()).toHaveLength(2);
  await using({ dir }, erase);
  expect(tablesAndJournals()).toEqual([]);
});
