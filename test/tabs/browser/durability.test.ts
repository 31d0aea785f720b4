/** A page's writes wait for the disk, and its status says whether the browser may evict them. */
import { expect, test } from '@jest/globals';
import type * as Rx from 'rxjs';
import { inChromium, openPage, start, type ChatPage } from './chat-page.ts';

// In the page.
declare const { app }: ChatPage;
declare const rxjs: typeof Rx;
declare const IDBDatabase: { readonly prototype: { transaction(...given: unknown[]): Record<string, unknown> } };
declare const navigator: { readonly storage: object };
declare const seen: unknown[];

const isEvictableBecomes = (expected: boolean): Promise<unknown> =>
  rxjs.firstValueFrom(app.status$.pipe(rxjs.filter(({ isEvictable }) => (isEvictable === true) === expected)));

inChromium('a page', () => {
  test('saves its identity and a call in strict transactions', async () => {
    const page = await openPage();
    await page.run(() => {
      const { transaction } = IDBDatabase.prototype;
      Object.assign(globalThis, { seen: [] });
      IDBDatabase.prototype.transaction = function (this: { name: string }, ...given) {
        const made = transaction.apply(this, given);
        if (made['mode'] === 'readwrite') seen.push(`${this.name.split('/')[0]} ${made['durability']}`);
        return made;
      };
    });
    await start(page, 'noTarget');
    expect(await page.run(() => seen.splice(0))).toContain('hearsay-identity strict');
    await page.run(() => app.publish('line', 'note'));
    expect(await page.run(() => seen)).toContain('hearsay strict');
  });

  test('is evictable while Chromium refuses persistent storage', async () => {
    const page = await openPage();
    await start(page, 'noTarget');
    expect(await page.run(isEvictableBecomes, true)).toMatchObject({ isEvictable: true });
  });

  test.each([
    ['asks a browser that shows no prompt', 'Mozilla/5.0 AppleWebKit/605.1.15 Safari/605.1.15', ['persist']],
    ['only looks in Firefox', 'Mozilla/5.0 (X11; Linux x86_64; rv:153.0) Gecko/20100101 Firefox/153.0', ['persisted']],
  ])('%s, and follows a later grant', async (_, userAgent, calls) => {
    const page = await openPage();
    await page.run((value) => {
      const [state, permission] = [{ isGranted: false }, { onchange() {} }];
      const answer = (name: string) => async () => (seen.push(name), state.isGranted);
      Object.assign(globalThis, { seen: [], grant: () => ((state.isGranted = true), permission.onchange()) });
      Object.assign(navigator.storage, { persist: answer('persist'), persisted: answer('persisted') });
      Object.defineProperties(navigator, {
        userAgent: { value },
        permissions: { value: { query: async () => permission } },
      });
    }, userAgent);
    await start(page, 'noTarget');
    await page.run(isEvictableBecomes, true);
    expect(await page.run(() => seen)).toEqual(calls);

    const granted = page.run(isEvictableBecomes, false);
    await page.run(() => (globalThis as unknown as { grant(): void }).grant());
    expect(await granted).not.toHaveProperty('isEvictable');
  });
});
