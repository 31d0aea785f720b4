import { expect, test } from '@jest/globals';
import type { FileStore } from '../../../../../src/extensions/groups/files/storage/file-store.ts';

// Node does not know the types of IndexedDB.
const file: string = '../../../../../src/extensions/groups/files/storage/indexed-db-store.ts';

/** An IndexedDB that answers at once. */
function fakeDatabase(entries: Map<string, unknown>, connections: Set<object> = new Set()): object {
  const nameOf = (key: ArrayBuffer | Uint8Array): string => new TextDecoder().decode(key);
  const soon = (result: unknown): object => {
    const request = { result, onsuccess: (): void => undefined };
    queueMicrotask(() => request.onsuccess());
    return request;
  };
  const isIn = (name: string, [from, to]: readonly [string, string]): boolean => name >= from && name < to;
  Object.assign(globalThis, {
    IDBKeyRange: { bound: (from: Uint8Array, to: Uint8Array) => [nameOf(from), nameOf(to)] },
  });
  const within = (range: readonly [string, string]): string[] => [...entries.keys()].filter((key) => isIn(key, range));
  const transaction = {
    oncomplete: (): void => undefined,
    commit: () => queueMicrotask(() => transaction.oncomplete()),
  };
  const store = {
    transaction,
    get: (key: Uint8Array) => soon(entries.get(nameOf(key))),
    getAllKeys: (range: readonly [string, string]) =>
      soon(within(range).map((key) => new TextEncoder().encode(key).buffer)),
    getAll: (range: readonly [string, string]) => soon(within(range).map((key) => entries.get(key))),
    put: (value: unknown, key: Uint8Array) => entries.set(nameOf(key), value),
    delete: (keys: Uint8Array | readonly [string, string]) => {
      for (const key of Array.isArray(keys) ? within(keys as [string, string]) : [nameOf(keys as Uint8Array)])
        entries.delete(key);
    },
  };
  const connect = (): object => {
    const db = {
      transaction: () => {
        if (!connections.has(db)) throw new DOMException('The database connection is closing.', 'InvalidStateError');
        return { objectStore: () => store };
      },
      close: () => void connections.delete(db),
    };
    connections.add(db);
    return db;
  };
  return { open: () => soon(connect()), cmp: () => -1 };
}

test('a file that goes leaves those whose names go on with another digit', async () => {
  const entries = new Map<string, unknown>();
  Object.assign(globalThis, { indexedDB: fakeDatabase(entries) });
  const { openFileStore } = (await import(file)) as {
    openFileStore: (dir: string, group: string) => Promise<FileStore>;
  };
  const store = await openFileStore('dir', 'group');
  const photo = await store.add(new Uint8Array(123).fill(7));
  // A member sent an attachment with the same hash, and a size that is wrong.
  const wrong = photo.slice(0, -1);
  await store.begin(wrong, 'a'.repeat(64), new Uint8Array(32));
  await store.remove(wrong);
  expect((await (await store.blob(photo, '')).arrayBuffer()).byteLength).toBe(123);
});

test('files go on after the browser has closed the database, with one new connection, and not after the end', async () => {
  const connections = new Set<object>();
  Object.assign(globalThis, { indexedDB: fakeDatabase(new Map(), connections) });
  const { openFileStore } = (await import(file)) as {
    openFileStore: (dir: string, group: string) => Promise<FileStore>;
  };
  const store = await openFileStore('dir', 'group');
  const photo = await store.add(new Uint8Array(123));
  connections.clear();
  const [blob] = await Promise.all([store.blob(photo, ''), store.blob(photo, ''), store.add(new Uint8Array(9))]);
  expect([blob.size, connections.size]).toEqual([123, 1]);
  await store.close();
  await expect(store.blob(photo, '')).rejects.toThrow('closed');
});
