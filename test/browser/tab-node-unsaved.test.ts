/** `tabNode` keeps an unsaved change when its page closes, reloads or freezes. */
import { expect, test } from '@jest/globals';
import type { TabApp, TabNode } from '../../src/index.ts';
import { blank, itemsAt, KINDS, newDir, open, reloadAfterEarly, suite, write, type Setup } from './list-in-tabs.ts';

interface PageGlobals {
  readonly dispatchEvent: (event: Event) => void;
  readonly addEventListener: (type: string, listener: () => void) => void;
  readonly IDBObjectStore: { readonly prototype: { put: unknown } };
  readonly IDBTransaction: { readonly prototype: { commit: unknown } };
}

declare const tab: TabNode;
declare const app: TabApp;
declare const events: string[];
declare const start: (setup: Setup, keepsStore?: boolean) => void;
declare const hide: () => void;
declare const stashed: () => string[];
declare const add: (item: string) => void;

suite.each(KINDS)('%s', (_title, kind) => {
  const fresh = (): Setup => ({ ...kind, dir: newDir() });

  test('changes before the start survive reloads, and count once', async () => {
    const setup = fresh();
    const [holder, page] = [await open(setup), await blank()];
    await write(holder, 'stored');
    await holder.setPaused(true, 'tab.use');
    await reloadAfterEarly(page, setup, 'first');
    await reloadAfterEarly(page, setup, 'second');
    await holder.setPaused(false);
    await page.run((given) => (start(given), app.saved()), setup);
    expect((await itemsAt(page, 3)).toSorted()).toEqual(['first', 'second', 'stored']);
    expect(await itemsAt(await open(setup), 3)).toHaveLength(3);
  });

  test.each(['before', 'after'] as const)('a page that closes %s its write has the change once', async (moment) => {
    const setup = fresh();
    const page = await open(setup);
    await page.run(async (when) => {
      const { dispatchEvent, IDBObjectStore, IDBTransaction } = globalThis as unknown as PageGlobals;
      if (when === 'before') {
        // An idle transaction would complete, and the node would take its write for done.
        IDBTransaction.prototype.commit = () => undefined;
        IDBObjectStore.prototype.put = function stayBusy(this: { get(key: number): { onsuccess: unknown } }) {
          this.get(0).onsuccess = () => stayBusy.call(this);
        };
      }
      add('in flight');
      await new Promise<void>((next) => queueMicrotask(() => queueMicrotask(next)));
      dispatchEvent(new Event('pagehide'));
      // The node lives on here, and finishes the write.
      if (when === 'after') await tab.use((node) => node.close());
    }, moment);
    await page.reload();
    await page.run((given) => (start(given), app.saved()), setup);
    expect(await itemsAt(page, 0)).toEqual(['in flight']);
  });

  test('a change that waits for the node survives its tab', async () => {
    const setup = fresh();
    const [page, holder] = [await open(setup), await open(setup)];
    await holder.setPaused(true, 'tab.use');
    await page.run(() => add('waits'));
    await page.reload();
    await holder.setPaused(false);
    expect(await itemsAt(await open(setup), 1)).toEqual(['waits']);
  });

  test('an edit that the page makes as it closes survives', async () => {
    const setup = { ...fresh(), persists: kind.form === 'state' };
    const page = await open(setup);
    await page.run(() => (globalThis as unknown as PageGlobals).addEventListener('pagehide', () => add('draft')));
    await page.reload();
    await page.run((given) => (start(given), app.saved()), setup);
    expect([await itemsAt(page, 0), await page.run(() => [events, stashed()])]).toEqual([['draft'], [[], []]]);
  });

  test.each([
    ['running', true],
    ['starting', false],
  ])(
    'another tab saves the change of a hidden, sleeping one that was %s, and it counts once',
    async (_state, isReady) => {
      const setup = fresh();
      const [sleeper, holder] = [await (isReady ? open(setup) : blank()), await open(setup)];
      await holder.setPaused(true, 'tab.use');
      await sleeper.run((given) => (given && start(given), add('asleep'), hide()), !isReady && setup);
      await sleeper.setFrozen(true);
      await holder.setPaused(false);
      const heir = await open(setup);
      expect(await itemsAt(heir, 1)).toEqual(['asleep']);
      // A checkpoint hides the change from the sleeper's replay.
      await heir.run(async () => {
        for (let at = 0; at < 1_100; at += 1) await Promise.resolve(add(`${at}`));
        await app.saved();
      });
      await sleeper.setFrozen(false);
      await write(sleeper, 'awake');
      for (const page of [sleeper, await open(setup)]) expect(await itemsAt(page, 1_102)).toHaveLength(1_102);
    },
  );

  test('a freeze during a write undoes nothing', async () => {
    const setup = fresh();
    const page = await open(setup);
    await page.run(async () => {
      const { document } = globalThis as unknown as { document: PageGlobals };
      add('in flight');
      await new Promise<void>((next) => queueMicrotask(() => queueMicrotask(next)));
      for (const type of ['freeze', 'resume']) document.dispatchEvent(new Event(type));
      await app.saved();
    });
    expect([await itemsAt(page, 0), await itemsAt(await open(setup), 0)]).toEqual([['in flight'], ['in flight']]);
  });
});
