/** A page that freezes while it reads its database does not block the tab that takes over. */
import { afterAll, describe, expect, test } from '@jest/globals';
import { findChromium, openBrowser, type Tab } from './chromium.ts';
import { bundle, serve } from './web-server.ts';

const PAGE = `
  import { IndexedDbLevel } from './src/base/platform/indexed-db-level.ts';
  const key = Uint8Array.of(1);
  const reads = {
    get: (db) => db.get(key),
    keys: (db) => db.keys({}).all(),
    range: (db) => db.iterator({}).all(),
    last: (db) => db.iterator({ reverse: true, limit: 1 }).all(),
  };
  let db;
  globalThis.write = async (name, value) => {
    db = new IndexedDbLevel(name, { prefix: '' });
    await db.open();
    await db.put(key, Uint8Array.of(value));
  };
  globalThis.readAtFreeze = (name) =>
    document.addEventListener('freeze', () => (globalThis.result = reads[name](db).then(JSON.stringify)));`;
declare const write: (name: string, value: number) => Promise<void>;
declare const readAtFreeze: (name: string) => void;
declare const result: Promise<string>;

const chromium = await findChromium();
const server = await serve({ '/page.js': await bundle(PAGE) });
const browser = chromium && (await openBrowser(chromium));
afterAll(async () => (server.close(), browser?.close()));

const open = (): Promise<Tab> => browser!.open(`http://127.0.0.1:${server.port}/`);
const [KEY, OLD_VALUE] = [Uint8Array.of(1), Uint8Array.of(7)];

(chromium === undefined ? describe.skip : describe)('a page that freezes in a read', () => {
  test.each([
    ['get', OLD_VALUE],
    ['keys', [KEY]],
    ['range', [[KEY, OLD_VALUE]]],
    ['last', [[KEY, OLD_VALUE]]],
  ])('lets another tab write, and gets the old result once it thaws: %s', async (read, expected) => {
    const [sleeper, heir] = [await open(), await open()];
    await sleeper.run((name) => write(name, 7).then(() => readAtFreeze(name)), read);
    await sleeper.setFrozen(true);
    await heir.run((name) => write(name, 8), read);
    await sleeper.setFrozen(false);
    expect(await sleeper.run(() => result)).toBe(JSON.stringify(expected));
  });
});
