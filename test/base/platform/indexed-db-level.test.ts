import { expect, test } from '@jest/globals';

// Node does not know the types of IndexedDB.
const file: string = '../../../src/base/platform/indexed-db-level.ts';

interface Database {
  open(): Promise<void>;
  keys(range: object): { all(): Promise<Uint8Array[]> };
  iterator(range: object): { all(): Promise<Uint8Array[][]> };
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
