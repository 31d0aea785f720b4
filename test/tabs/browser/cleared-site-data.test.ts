/** The user clears the site's data while a page runs. */
import { expect, test } from '@jest/globals';
import type { GossipConfig } from '../../../src/index.ts';
import { friendOf, inChromium, openPage, start, type ChatPage } from './chat-page.ts';

// In the page.
declare const { app, tab, printed }: ChatPage;
declare const inits: number;
declare const IDBTransaction: { readonly prototype: { commit(): void } };
declare const IDBObjectStore: { readonly prototype: Record<'get' | 'getAll' | 'getAllKeys' | 'put', () => unknown> };
declare const outcome: Promise<string>;

const publish = (line: string): Promise<unknown> => app.publish('line', line);

inChromium('after a clearing', () => {
  test('an absent friend gets the lines from before and after it, and one report is printed', async () => {
    const page = await openPage();
    await start(page, 'handlers');
    const bob = await friendOf(page);
    await bob.linesFrom(page);
    await bob.leave();
    await page.run(publish, 'before');
    await page.clearDatabases();
    // No write follows the answer, as if the page had crashed.
    const lines = await page.run(async () => {
      await app.publish('line', 'after');
      IDBObjectStore.prototype.put = () => undefined;
      return printed;
    });
    expect(lines).toEqual([expect.stringContaining("the site's data were cleared")]);
    await page.reload();
    await start(page, 'handlers');
    await bob.comeBack();
    await bob.has('after');
    expect(bob.lines).toEqual(['last', 'before', 'after']);
  });

  test.each(['in this visit', 'in an earlier visit'])(
    'an app that ran %s starts anew, with its trust',
    async (when) => {
      const page = await openPage();
      await start(page, 'opening', 'diary');
      await page.run(() => app.configure({ tell: { label: 'family' } }).then(() => app.close()));
      if (when === 'in an earlier visit') await page.reload();
      await start(page, 'handlers');
      await page.clearDatabases();
      await page.run(publish, 'after');
      for (const expectedInits of [1, 0]) {
        await page.reload();
        await start(page, 'opening', 'diary');
        const { tell } = await page.run(() => new Promise<GossipConfig>((end) => app.config$.subscribe(end)));
        expect([tell, await page.run(() => inits)]).toEqual([{ label: 'family' }, expectedInits]);
      }
    },
  );

  test('a write that gets no event from the browser is repeated', async () => {
    const page = await openPage();
    await start(page, 'handlers');
    await page.run(
      () =>
        new Promise((committed) => {
          const { commit } = IDBTransaction.prototype;
          IDBTransaction.prototype.commit = function (this: { readonly mode: string }) {
            commit.call(this);
            if (this.mode !== 'readwrite') return;
            IDBTransaction.prototype.commit = commit;
            Object.assign(this, { oncomplete: () => committed(null), onabort: null });
          };
          Object.assign(globalThis, { outcome: app.publish('line', 'during').then(() => 'saved') });
        }),
    );
    await page.clearDatabases();
    expect(await page.run(() => outcome.then(() => app.publish('line', 'after')).then(() => outcome))).toBe('saved');
  });

  test('a read that gets no event from the browser settles', async () => {
    const page = await openPage();
    await start(page, 'handlers');
    await page.run(
      () =>
        new Promise((asked) => {
          const { getAll } = IDBObjectStore.prototype;
          IDBObjectStore.prototype.getAll = () => ((IDBObjectStore.prototype.getAll = getAll), asked(null), {});
          const replay = tab.use((node) =>
            node
              .seen('chat')
              .replay()
              .forEach(() => undefined),
          );
          Object.assign(globalThis, { outcome: replay.catch(() => undefined).then(() => 'settled') });
        }),
    );
    await page.clearDatabases();
    expect(await page.run(() => outcome)).toBe('settled');
  });
});
