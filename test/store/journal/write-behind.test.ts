import { expect, jest, test } from '@jest/globals';
import { readDouble, type Database, type Operation } from '../../../src/store/database/abstract-level-operations.ts';
import { ColdValues } from '../../../src/store/cold-values.ts';
import { withoutChecksum } from '../../../src/store/database/checksum.ts';
import { nameOf, RUMORS_KEY, WriteBehind } from '../../../src/store/journal/write-behind.ts';
import { BatchSequenceNumberAllocator } from '../../../src/store/seen-log/batch-sequence-number-allocator.ts';

type Put = Extract<Operation, { type: 'put' }>;

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (value: Uint8Array | undefined): string => new TextDecoder().decode(value);
const put = (key: string, value: string): Put => ({ type: 'put', key: bytes(key), value: bytes(value) });
const NONE = new Uint8Array(0);
const IDS = bytes('x'.repeat(36));

/** An operation in short. Keys of the log of ids begin with `s`, node-wide values with `m`. */
function shown({ key, value }: Put): string {
  if (text(key).startsWith('s')) return `${text(withoutChecksum(key, value)).length / IDS.length} ids`;
  return text(key).startsWith('m') ? `up to ${readDouble(withoutChecksum(key, value)!)}` : text(value);
}

/** A database that ends each write when the test says so. */
function slowDatabase(refused: (error: unknown) => void = () => undefined): {
  behind: WriteBehind;
  written: string[][];
  end: (error?: Error) => Promise<void>;
} {
  const written: string[][] = [];
  let settle: (error?: Error) => void = () => undefined;
  const batch = (operations: readonly Put[], { sync }: { readonly sync: boolean }): Promise<void> => {
    const others = operations.filter(({ key }) => key !== RUMORS_KEY);
    written.push([...others.map(shown), ...(sync ? ['synced'] : [])]);
    return new Promise((resolve, reject) => (settle = (error) => (error === undefined ? resolve() : reject(error))));
  };
  const port = {
    db: { batch, supports: { additionalMethods: {} } } as unknown as Database,
    cold: new ColdValues({ supports: {} } as unknown as Database, nameOf),
    isSynced: false,
    sequence: new BatchSequenceNumberAllocator(() => 0),
    recover: () => Promise.resolve(),
    refused,
    rumorsFrom: () => 0,
    syncJournal: () => undefined,
    wroteIds: () => undefined,
  };
  const end = async (error?: Error): Promise<void> => {
    settle(error);
    await new Promise(setImmediate);
  };
  return { behind: new WriteBehind(port, 0), written, end };
}

test('writes to the database wait for each other, and a failed one is repeated with what came meanwhile', async () => {
  const { behind, written, end } = slowDatabase();
  behind.add([put('a', 'a1'), put('b', 'b1')], IDS, 10);
  const flushed = [behind.flush(), behind.flush(), behind.flush()];
  behind.add([put('a', 'a2')], IDS, 20);
  await new Promise(setImmediate);
  expect(written).toEqual([['a1', 'b1', 'up to 10', '1 ids']]);
  await end(new Error('no space left on device'));
  expect(written.slice(1)).toEqual([['a2', 'b1', 'up to 20', '2 ids']]);
  await end();
  await Promise.all(flushed);
  expect(written.length).toBe(2);
});

test('a database that takes nothing is reported once, and again only after it took something', async () => {
  const told: unknown[] = [];
  const { behind, end } = slowDatabase((error) => told.push((error as Error).message));
  const writeAgain = async (error?: Error): Promise<void> => {
    behind.add([put('a', 'a')], NONE, (position += 10));
    const flushed = behind.flush();
    // After a failure, it reopens the database first.
    await new Promise(setImmediate);
    await end(error);
    await flushed;
  };
  let position = 0;
  const full = new Error('disk full');
  for (const error of [full, full, undefined, full]) await writeAgain(error);
  expect(told).toEqual(['disk full', 'disk full']);
  behind.stop();
});

test('before the journal drops a part, everything in the database is synced, also if nothing waits', async () => {
  const { behind, written, end } = slowDatabase();
  behind.add([put('a', 'a1')], NONE, 10);
  const flushed = behind.flush();
  await end();
  await flushed;
  const synced = behind.sync();
  await new Promise(setImmediate);
  await end();
  expect([written, await synced]).toEqual([
    [
      ['a1', 'up to 10'],
      ['up to 10', 'synced'],
    ],
    10,
  ]);
});

test('the database gets changes after five seconds, also when it had nothing to write before', async () => {
  jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick', 'queueMicrotask'] });
  try {
    const { behind, written } = slowDatabase();
    behind.add([], NONE, 0);
    await jest.advanceTimersByTimeAsync(5_000);
    behind.add([put('a', 'a1')], NONE, 10);
    await jest.advanceTimersByTimeAsync(4_999);
    expect(written).toEqual([]);
    await jest.advanceTimersByTimeAsync(1);
    expect(written).toEqual([['a1', 'up to 10']]);
  } finally {
    jest.useRealTimers();
  }
});
