/** Copies all that a site has in IndexedDB and `localStorage` out of a browser, and back into one. */
import type { Tab } from '../../test/browser/chromium.ts';

/** The file of a fixture that has the copy, as JSON. */
export const STORAGE = 'storage.json';

/** In the copy, a key or a value is a string, or the name of a binary type with its bytes in hex. */
const SCRIPT = `{
  const resultOf = (request) => new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
  const encode = (value) => {
    if (typeof value === 'string') return value;
    if (!(value instanceof Uint8Array || value instanceof ArrayBuffer)) throw new Error('Cannot copy ' + value);
    return [value.constructor.name, Array.from(new Uint8Array(value), (byte) => byte.toString(16).padStart(2, 0)).join('')];
  };
  const decode = (value) => {
    if (typeof value === 'string') return value;
    const bytes = Uint8Array.from(value[1].match(/../g) ?? [], (byte) => parseInt(byte, 16));
    return value[0] === 'ArrayBuffer' ? bytes.buffer : bytes;
  };
  globalThis.copyOut = async () => {
    const databases = [];
    for (const { name, version } of await indexedDB.databases()) {
      const [db, stores] = [await resultOf(indexedDB.open(name)), {}];
      for (const store of db.objectStoreNames) {
        const read = (method) => resultOf(db.transaction(store).objectStore(store)[method]());
        const [keys, values] = [await read('getAllKeys'), await read('getAll')];
        stores[store] = keys.map((key, at) => [encode(key), encode(values[at])]);
      }
      db.close();
      databases.push({ name, version, stores });
    }
    return JSON.stringify({ localStorage: { ...localStorage }, databases });
  };
  globalThis.copyIn = async (text) => {
    const copy = JSON.parse(text);
    Object.assign(localStorage, copy.localStorage);
    for (const { name, version, stores } of copy.databases) {
      const request = indexedDB.open(name, version);
      request.onupgradeneeded = () => {
        for (const [storeName, entries] of Object.entries(stores)) {
          const store = request.result.createObjectStore(storeName);
          for (const [key, value] of entries) store.put(decode(value), decode(key));
        }
      };
      (await resultOf(request)).close();
    }
  };
}`;
declare const copyOut: () => Promise<string>;
declare const copyIn: (text: string) => Promise<void>;

/** @param tab a page of the site that runs no node */
export async function readStorage(tab: Tab): Promise<string> {
  await tab.load(SCRIPT);
  return tab.run(() => copyOut());
}

/** @param tab a page of the site that runs no node */
export async function writeStorage(tab: Tab, copy: string): Promise<void> {
  await tab.load(SCRIPT);
  await tab.run((text) => copyIn(text), copy);
}
