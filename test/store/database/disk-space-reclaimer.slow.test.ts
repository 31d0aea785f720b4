import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { Level } from 'level';
import { nodeLimits } from '../../../src/base/limits.ts';
import type { Database } from '../../../src/store/database/abstract-level-operations.ts';
import { LOG_START, logKey, logPosition } from '../../../src/store/database/key-layout.ts';
import { DiskSpaceReclaimer, WORTHWHILE_BYTES } from '../../../src/store/database/disk-space-reclaimer.ts';
import { openStore } from '../../../src/store/open-store.ts';
import { commit } from '../fixtures/events.ts';

test('a database that the caller opened stays near `maxPayloadWindowBytes`, however many rumors pass through it', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'hearsay-space-'));
  // It stays open: LevelDB merges some tables whenever it opens. Closing the store waits for the running compaction.
  const level = new Level<unknown, unknown>(folder);
  const maxPayloadWindowBytes = 4 * 1024 * 1024;
  const rumorBytes = 64 * 1024;
  try {
    for (let windows = 0; windows < 10; windows += 1) {
      const store = await openStore({ level }, nodeLimits({ maxPayloadWindowBytes }), Date.now);
      for (let bytes = 0; bytes < maxPayloadWindowBytes; bytes += rumorBytes) {
        await commit(store, { agent: 'a', rumors: [randomBytes(rumorBytes)] });
        if (store.rumorsToDrop !== undefined) await store.dropRumors(store.rumorsToDrop);
      }
      await store.close();
    }
    const sizes = await Promise.all((await readdir(folder)).map(async (file) => (await stat(join(folder, file))).size));
    // The window, what was deleted during the last compaction, and LevelDB's log.
    expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(5 * maxPayloadWindowBytes);
  } finally {
    await level.close();
    await rm(folder, { recursive: true });
  }
});

/** A database that compacts when the test says so, and notes the sequence where each compaction ends. */
function slowDatabase(sizes: number[]): {
  db: Database;
  compactions: (number | undefined)[];
  finish: () => Promise<void>;
} {
  const compactions: (number | undefined)[] = [];
  let done = (): void => undefined;
  const db = {
    supports: { additionalMethods: { approximateSize: true, compactRange: true } },
    approximateSize: () => Promise.resolve(sizes.shift() ?? 0),
    compactRange: (_start: Uint8Array, end: Uint8Array) => {
      compactions.push(logPosition(end)?.sequence);
      return new Promise<void>((resolve) => (done = resolve));
    },
  };
  const finish = async (): Promise<void> => {
    done();
    await new Promise(setImmediate);
  };
  return { db: db as unknown as Database, compactions, finish };
}

const at = (sequence: number): Uint8Array => logKey({ bucket: 1, sequence });

test('one compaction runs at a time, and the ranges that waited follow', async () => {
  const { db, compactions, finish } = slowDatabase([WORTHWHILE_BYTES, 0, WORTHWHILE_BYTES, 0, WORTHWHILE_BYTES - 1]);
  const space = new DiskSpaceReclaimer(db, logKey(LOG_START));
  space.reclaim(at(1));
  await finish();
  space.reclaim(at(2));
  space.reclaim(at(3));
  expect(compactions).toEqual([1]);
  await finish();
  expect(compactions).toEqual([1, 3]);
  await finish();
  // Now there is too little to free.
  space.reclaim(at(4));
  await finish();
  expect(compactions).toEqual([1, 3]);
});

test('stopping waits for the running compaction and starts no other', async () => {
  const { db, compactions, finish } = slowDatabase([WORTHWHILE_BYTES, 0, WORTHWHILE_BYTES]);
  const space = new DiskSpaceReclaimer(db, logKey(LOG_START));
  space.reclaim(at(1));
  await finish();
  space.reclaim(at(2));
  let stopped = false;
  const stopping = space.stop().then(() => (stopped = true));
  await new Promise(setImmediate);
  expect(stopped).toBe(false);
  await finish();
  await stopping;
  expect(compactions).toEqual([1]);
});

test('entries that an open reader pins are not compacted again at every delete', async () => {
  const { db, compactions, finish } = slowDatabase([
    WORTHWHILE_BYTES,
    WORTHWHILE_BYTES,
    3 * WORTHWHILE_BYTES - 1,
    3 * WORTHWHILE_BYTES,
    0,
  ]);
  const space = new DiskSpaceReclaimer(db, logKey(LOG_START));
  for (const sequence of [1, 2, 3]) {
    space.reclaim(at(sequence));
    await finish();
    await finish();
  }
  expect(compactions).toEqual([1, 3]);
});
