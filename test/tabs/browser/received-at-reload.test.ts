/** A message of `received$` that a reload may have taken is counted, and not printed. */
import { expect, test } from '@jest/globals';
import { friendOf, inChromium, openPage, reportsOf, start, type ChatPage } from './chat-page.ts';

// In the page.
declare const { app, printed }: ChatPage;
declare const IDBObjectStore: { readonly prototype: { put(value: Uint8Array, key: unknown): unknown } };
declare const arrived: Promise<unknown>;

inChromium('a reload', () => {
  test('between the write and the emission counts, beside a handler', async () => {
    const page = await openPage();
    await start(page, 'handlers');
    const bob = await friendOf(page);
    // The page never hears that the write which saves the count has completed.
    await page.run(() => {
      app.received$.subscribe();
      const { put } = IDBObjectStore.prototype;
      const arrived = new Promise((oncomplete) => {
        IDBObjectStore.prototype.put = function (this: { readonly transaction: object }, value, key) {
          const text = String.fromCharCode(...value.filter((byte) => byte > 0));
          if (text.includes('~unemitted')) Object.assign(this.transaction, { oncomplete });
          return put.call(this, value, key);
        };
      });
      Object.assign(globalThis, { arrived });
    });
    bob.chat.send('lost');
    await page.run(() => arrived.then(() => undefined));
    await page.reload();
    await start(page, 'handlers');
    expect(await reportsOf(page)).toEqual([{ name: 'lagged', value: 'page-ended', count: 1 }]);
    expect(await page.run(() => printed)).toEqual([]);
  });

  test('of a quiet page reports nothing', async () => {
    const page = await openPage();
    await start(page, 'handlers');
    const bob = await friendOf(page);
    await page.run(() => {
      Object.assign(globalThis, { arrived: new Promise((heard) => app.received$.subscribe(heard)) });
    });
    bob.chat.send('heard');
    // The answer is written after the count has been cleared.
    await page.run(() => arrived.then(() => app.publish('line', 'thanks')));
    await page.reload();
    await start(page, 'handlers');
    expect(await reportsOf(page)).toEqual([]);
  });
});
