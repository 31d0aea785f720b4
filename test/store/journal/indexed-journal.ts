/** A journal inside a database, with large records and an index of them. */
import { Buffer } from 'node:buffer';
import { expect, jest } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { nodeLimits } from '../../../src/base/limits.ts';
import { JOURNAL_RANGE, journalPosition } from '../../../src/store/database/key-layout.ts';
import { openStore } from '../../../src/store/open-store.ts';
import type { EventChanges, Store } from '../../../src/store/store.ts';

const PART_BYTES = 200_000;
export const PARTS = [1, 2, 3, 4, 5, 6, 7, 8];
const LIMITS = nodeLimits({ maxPayloadWindowBytes: 2 ** 21 });

type Level = MemoryLevel<Uint8Array, Uint8Array>;
export const newLevel = (): Level => new MemoryLevel({ keyEncoding: 'view', valueEncoding: 'view' });

/** @returns the store, and how many records with a part its start has read */
export async function start(level: Level) {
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

export const commit = (store: Store, changes: Omit<EventChanges, 'agent'>) =>
  new Promise((done) => store.append({ agent: 'album', ...changes }, done));

export async function write(store: Store, parts: readonly number[]) {
  for (const part of parts) {
    const saves = [{ key: `${part}`, value: Buffer.from(`caption ${part}`) }];
    await commit(store, { rumors: [new Uint8Array(PART_BYTES).fill(part)], saves });
  }
}

/** One start. A part is known by the byte that fills it. */
export async function visit(level: Level, work?: (store: Store) => Promise<unknown>) {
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

export async function indexed(): Promise<Level> {
  const level = newLevel();
  await visit(level, (store) => write(store, PARTS));
  expect(await visit(level)).toEqual({ read: 8, parts: PARTS, reports: [] });
  return level;
}

export async function damage(level: Level, part: number) {
  const records = await level.iterator(JOURNAL_RANGE).all();
  const [key, record] = records.find(([, bytes]) => bytes[1_000] === part)!;
  await level.put(key, record.with(1_000, 0));
}
