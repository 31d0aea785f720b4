import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, jest, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { VIEW } from '../../../../../../src/store/database/abstract-level-operations.ts';
import { compactable, KEYS } from '../../../../../../src/store/database/disk-space-reclaimer.ts';
import { keeperKey } from '../../../../../../src/store/keeper/direct-access.ts';
import { bytesOf, textOf, under } from '../../../../../../src/store/keeper/keeper-database.ts';
import { PURGE_DELAY_MS } from '../../../../../../src/store/purge/purger.ts';
import { ALWAYS, databaseCompliance, entriesUnder } from './compliance.ts';
import { createEmbedded, newDir, openEmbedded } from './embedded.ts';

describe('in a directory', () => databaseCompliance(createEmbedded));
describe('in a database of the app', () => databaseCompliance(() => createEmbedded({ level: new MemoryLevel() })));

/** LevelDB cannot compress these, so a search of its files finds them. */
const noise = (seed: string, outputLength: number): Buffer =>
  createHash('shake256', { outputLength }).update(seed).digest();
const SECRET = noise('secret', 64);
const tablesIn = (dir: string): string[] => readdirSync(join(dir, 'db')).filter((name) => /\.(ldb|log)$/.test(name));
const hasSecret = (dir: string): boolean =>
  tablesIn(dir).some((name) => readFileSync(join(dir, 'db', name)).includes(SECRET));

async function purge({ database, clock }: Awaited<ReturnType<typeof openEmbedded>>): Promise<void> {
  clock.advance(PURGE_DELAY_MS);
  while ((await database.range(...under('~'))).length > 0) continue;
}

test('commits that arrive together share one write, and each sees those before it', async () => {
  const { database, store } = await openEmbedded();
  const written = jest.fn();
  store.direct.db.on('write', written);
  const results = await Promise.all([
    database.commit({ ...ALWAYS, puts: [['x/1', SECRET]] }),
    database.commit({ guard: 'x/1', was: SECRET, clears: [under('x/')] }),
    database.commit({ guard: 'x/1', was: SECRET }),
  ]);
  expect([results, await entriesUnder(database, 'x')]).toEqual([[true, true, false], []]);
  expect(written).toHaveBeenCalledTimes(1);
});

test('a stop does not wait for a purge, and the next start makes up for it', async () => {
  const dir = newDir();
  const first = await openEmbedded({ dir });
  await first.database.commit({ ...ALWAYS, puts: [['x/1', SECRET]] });
  await first.database.commit({ ...ALWAYS, clears: [under('x/')], purges: under('x/') });
  await first.close();
  expect(hasSecret(dir)).toBe(true);
  await purge(await openEmbedded({ dir }));
  expect(hasSecret(dir)).toBe(false);
});

test('a stop waits only for the compaction in progress, and leaves the other requests for the next start', async () => {
  const dir = newDir();
  const { database, store, clock, close } = await openEmbedded({ dir });
  // Overlapping ranges share no compaction.
  for (const purges of [under('x/'), under('x/1')]) await database.commit({ ...ALWAYS, purges });
  const compacting = new Promise((resolve) => store.direct.db.once('write', resolve));
  clock.advance(PURGE_DELAY_MS);
  await compacting;
  await close();
  expect(await (await openEmbedded({ dir })).database.range(...under('~'))).toHaveLength(1);
});

test('a database that cannot be compacted saves no request for a purge', async () => {
  const { database } = await openEmbedded({ level: new MemoryLevel() });
  await database.commit({ ...ALWAYS, puts: [['x/1', SECRET]], purges: under('x/') });
  expect(await database.range(...under('~'))).toEqual([]);
});

test('a purge removes a value that shares its table with its replacement, and leaves distant tables alone', async () => {
  const dir = newDir();
  const opened = await openEmbedded({ dir });
  const { database, store } = opened;
  for (let i = 10; i < 22; i += 1) await database.commit({ ...ALWAYS, puts: [[`a/${i}`, noise(`${i}`, 1e6)]] });
  await compactable(store.direct.db)!.compactRange(keeperKey(''), keeperKey('~'), KEYS);
  const tables = tablesIn(dir).filter((name) => name.endsWith('.ldb'));
  await database.commit({ ...ALWAYS, puts: [['x/1', SECRET]] });
  await database.commit({ ...ALWAYS, puts: [['x/1', bytesOf('blank')]], purges: under('x/') });
  expect(hasSecret(dir)).toBe(true);
  await purge(opened);
  expect(hasSecret(dir)).toBe(false);
  expect((await entriesUnder(database, 'x')).map(([, value]) => textOf(value))).toEqual(['blank']);
  expect(tables.filter((name) => tablesIn(dir).includes(name)).length).toBeGreaterThan(tables.length / 2);
});

test('a start reads no record, until a read has found damage: then it repairs the database', async () => {
  const dir = newDir();
  const damaged = jest.fn();
  const first = await openEmbedded({ dir });
  await first.database.commit({ ...ALWAYS, puts: [['sound', bytesOf('yes')]] });
  await first.store.direct.db.put(keeperKey('flipped'), SECRET, VIEW);
  await first.close();
  const second = await openEmbedded({ dir }, { damaged });
  expect(damaged).not.toHaveBeenCalled();
  await expect(second.database.get(['flipped'])).rejects.toMatchObject({ code: 'HEARSAY_STORE_DAMAGED' });
  expect(damaged).toHaveBeenCalledTimes(1);
  await second.close();
  const { database } = await openEmbedded({ dir });
  expect((await database.get(['flipped', 'sound'])).map(textOf)).toEqual(['', 'yes']);
});
