import { expect, test } from '@jest/globals';

// Node does not know the types of IndexedDB.
const file: string = '../../../src/base/platform/indexed-db-level.ts';

interface Database {
  open(): Promise<void>;
  keys(range: object): { all(): Promise<Uint8Array[]> };
  iterator(range: object): { all(): Promise<Uint8Array[][]>; nextv(count: number): Promise<Uint8Array[][]> };
}

test('whoever asks for keys does not get all values into memory: those of a film have up to 4 GiB', async () => {
  const asked: string[] = [];
  const answer = (what: string, result: unknown): object => {
    asked.push(what);
    const request = { result, onsuccess: (): void => undefined };
    queueMicrotask(() => request.onsuccess());
    return request;
  };
  const store = {
    transaction: { commit: (): void => undefined },
    getAllKeys: () => answer('keys', [Uint8Array.of(7).buffer]),
    getAll: () => answer('values', [Uint8Array.of(8)]),
  };
  const db = { transaction: () => ({ objectStore: () => store }) };
  Object.assign(globalThis, { indexedDB: { open: () => answer('open', db) } });
  const { IndexedDbLevel } = (await import(file)) as {
    IndexedDbLevel: new (name: string, options: object) => Database;
  };
  const level = new IndexedDbLevel('films', { prefix: '' });
  await level.open();
  expect(await level.keys({}).all()).toEqual([Uint8Array.of(7)]);
  expect(asked).toEqual(['open', 'keys']);
  expect(await level.iterator({}).all()).toEqual([[Uint8Array.of(7), Uint8Array.of(8)]]);
});

test('the parts of a reverse range go on below the last key', async () => {
  const later = (request: { onsuccess(): void }): void => queueMicrotask(() => request.onsuccess());
  const openCursor = (within: { readonly below?: number } | null): object => {
    const keys = [3, 2, 1].filter((key) => key < (within?.below ?? Infinity));
    const request = { result: null as object | null, onsuccess: (): void => undefined };
    const step = (): void => {
      const key = keys.shift();
      const entry = key === undefined ? undefined : { key: Uint8Array.of(key).buffer, value: Uint8Array.of(key) };
      request.result = entry === undefined ? null : { ...entry, continue: step };
      later(request);
    };
    step();
    return request;
  };
  const result = { transaction: () => ({ objectStore: () => ({ openCursor }) }) };
  const opening = { result, onsuccess: (): void => undefined };
  const IDBKeyRange = { upperBound: ([below]: Uint8Array) => ({ below }), lowerBound: () => ({}) };
  Object.assign(globalThis, { IDBKeyRange, indexedDB: { open: () => (later(opening), opening) } });
  const { IndexedDbLevel } = (await import(file)) as {
    IndexedDbLevel: new (name: string, options: object) => Database;
  };
  const level = new IndexedDbLevel('notes', { prefix: '' });
  await level.open();
  const iterator = level.iterator({ reverse: true });
  const parts = [await iterator.nextv(2), await iterator.nextv(2)];
  expect(parts.map((part) => part.map(([key]) => key?.[0]))).toEqual([[3, 2], [1]]);
});
