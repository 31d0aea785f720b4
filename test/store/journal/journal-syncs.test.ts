/** The duties by which a sync of the journal's files covers all records before it. */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { JournalFile } from '../../../src/store/journal/journal-file.ts';
import { spawnFixture } from '../../support/child.ts';

let dir = '';
beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), 'hearsay-syncs-'))));
afterEach(() => rmSync(dir, { recursive: true }));

/** @returns the journal, and the first byte of each record */
async function open(keptBytes = 2 ** 24): Promise<{ journal: JournalFile; replayed: unknown[]; damaged: number }> {
  const journal = new JournalFile(dir, keptBytes, true, 1);
  const replayed: unknown[] = [];
  const reader = { rumors: () => undefined, ids: ([id]: Uint8Array) => replayed.push(id) };
  return { journal, replayed, damaged: await journal.open(0, () => reader) };
}

function write(journal: JournalFile, id: number, defersSync: boolean, bytes = 5_000): Promise<void> {
  const record = { operations: [], rumors: [], ids: new Uint8Array(bytes).fill(id) };
  return new Promise((resolve, reject) =>
    journal.write(record, (error) => (error ? reject(error) : resolve()), defersSync),
  );
}

async function trace(scene: string): Promise<unknown> {
  const fixture = spawnFixture('store/fixtures/traced-disk', [dir, scene]);
  const calls = await fixture.next();
  await fixture.ended;
  return calls;
}

test('a deferred record is synced with the next one that is not', async () => {
  const { journal } = await open();
  await write(journal, 1, true);
  expect(journal.syncedEnd).toBe(0);
  await write(journal, 2, false);
  expect(journal.syncedEnd).toBe(journal.end);
  await journal.close();
});

test.each([
  { what: 'the last record of a segment', keptBytes: 16_000, bytes: 5_000 },
  { what: 'more than 256 KiB', keptBytes: 2 ** 24, bytes: 200_000 },
])('the sync of $what is not deferred', async ({ keptBytes, bytes }) => {
  const { journal } = await open(keptBytes);
  await write(journal, 1, true, bytes);
  expect(journal.syncedEnd).toBe(0);
  await write(journal, 2, true, bytes);
  expect(journal.syncedEnd).toBe(journal.end);
  await journal.close();
});

test('a segment grows in steps, whose zeros are no damage after a kill, and a close removes them', async () => {
  const file = join(dir, 'journal-0');
  const { journal } = await open();
  await write(journal, 1, false);
  const { size } = statSync(file);
  await write(journal, 2, false);
  const killed = readFileSync(file);
  await journal.close();
  expect([killed.length, size > journal.end, statSync(file).size]).toEqual([size, true, journal.end]);
  writeFileSync(file, killed);
  const again = await open();
  await again.journal.close();
  expect([again.replayed, again.damaged, again.journal.end]).toEqual([[1, 2], 0, journal.end]);
});

test.each([
  { later: 'unsynced records', deferred: [false, true, true, false], replayed: [0], isDamage: false },
  { later: 'a record from after its sync', deferred: [false, true, false, true], replayed: [0, 2, 3], isDamage: true },
])('a lost page before $later is damage: $isDamage', async ({ deferred, replayed, isDamage }) => {
  const { journal } = await open();
  for (const [id, defersSync] of deferred.entries()) await write(journal, id, defersSync);
  await journal.close();
  const file = join(dir, 'journal-0');
  writeFileSync(file, readFileSync(file).fill(0, 6_144, 8_192));
  const again = await open();
  await again.journal.close();
  expect([again.replayed, again.damaged > 0]).toEqual([replayed, isDamage]);
});

test('after a failed sync, the deferred records are written again', async () => {
  expect(await trace('failed sync')).toEqual(['write 0', 'write 120', 'sync fails', 'write 0', 'write 120', 'sync']);
});

test('a start syncs the records of a killed process before it replays them, and syncs the cut of a torn end', async () => {
  expect(await trace('start')).toEqual(['sync', 'replay', 'sync']);
});

test('new directories, the header and a segment are synced before the first record', async () => {
  expect(await trace('new directory')).toEqual([
    'sync of .',
    'sync of new',
    'sync of new/ann',
    'synced batch',
    'synced batch',
    'sync of new/ann/db',
    'synced batch',
    'write 0',
    'sync',
  ]);
});

test('the database gets no checkpoint before the journal is synced up to it', async () => {
  expect(await trace('checkpoint')).toEqual([
    expect.stringMatching(/^write/),
    expect.anything(),
    'sync',
    'synced batch',
  ]);
});

test('with the durability of a process, the logs that LevelDB has left are synced before a segment is dropped', async () => {
  expect(await trace('drop')).toEqual(['batch', 'flush of the logs', 'synced batch', 'sync of db']);
});

test('each write of a migration is synced', async () => {
  const calls = (await trace('migration')) as string[];
  expect(calls.filter((call) => call.endsWith('batch'))).toEqual(Array(3).fill('synced batch'));
});
