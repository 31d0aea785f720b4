/** The start and the close of an app under `tabNode`. */
import { expect, test } from '@jest/globals';
import type { Agent, TabApp, TabNode, createNode } from '../../src/index.ts';
import { bundleInChunks, serve } from './web-server.ts';
import {
  blank,
  browser,
  friend,
  itemsAt,
  KINDS,
  newDir,
  open,
  PAGE,
  reloadAfterEarly,
  suite,
  tabs,
  write,
  type Setup,
} from './list-in-tabs.ts';

declare const tab: TabNode;
declare const app: TabApp;
declare const events: string[];
declare const start: (setup: Setup, keepsStore?: boolean) => void;
declare const load: () => Promise<void>;
declare const add: (item: string) => void;

suite.each(KINDS)('%s', (_title, kind) => {
  const fresh = (): Setup => ({ ...kind, dir: newDir() });

  test('a hot reload and a double mount keep the state, and the changes made around them', async () => {
    const [setup, page] = [fresh(), await blank()];
    await page.run(async (given) => {
      start(given);
      void app.close();
      start(given, true);
      add('early');
      await app.ready;
      add('old store');
      start(given);
      await app.ready;
      start(given, true);
      if (given.form === 'state') add('between');
      await app.ready;
      if (given.form !== 'state') add('between');
      await app.saved();
    }, setup);
    const all = ['early', 'old store', 'between'];
    expect([await itemsAt(page, 3), await itemsAt(await open(setup), 3)]).toEqual([all, all]);
    expect(page.complaints).toEqual([]);
  });
});

suite('tabNode', () => {
  const fresh = (): Setup => ({ form: 'state', dir: newDir() });

  test('a tab that closes its app right after a change saves it first', async () => {
    const setup = fresh();
    const [other, holder] = [await open(setup), await open(setup)];
    await other.run(() => (add('last'), app.close()));
    expect(await itemsAt(holder, 1)).toEqual(['last']);
  });

  test('closing an app before its start saves the edits so far', async () => {
    const [setup, page] = [fresh(), await blank()];
    await page.run((given) => (start(given), add('early'), app.close()), setup);
    expect(await itemsAt(await open(setup), 1)).toEqual(['early']);
  });

  test('close rejects if the running app fails to close', async () => {
    const [setup, page] = [fresh(), await open(fresh())];
    const outcome = await page.run(async (given) => {
      start(given);
      await app.close();
      await tab.use((node) => {
        const { run } = node;
        const failing = { close: () => Promise.reject(new Error('No disk.')) };
        Object.assign(node, {
          run: async (name: string, agent: Agent) => Object.assign(await run(name, agent), failing),
        });
      });
      start(given);
      await app.ready;
      return app.close().then(String, (error: Error) => [error.message, events]);
    }, setup);
    expect(outcome).toEqual(['No disk.', ['failed No disk.']]);
  });

  test('a store that persists itself has an early edit once, also at its first start', async () => {
    const [setup, page] = [{ ...fresh(), persists: true }, await blank()];
    await page.run(
      ({ dir }) =>
        (globalThis as unknown as { createNode: typeof createNode }).createNode({ dir }).then(() => undefined),
      setup,
    );
    await reloadAfterEarly(page, setup, 'early');
    await page.run((given) => (start(given), app.saved()), setup);
    expect([await itemsAt(page, 1), await page.run(() => events)]).toEqual([['early'], []]);
  });

  test('a store that loads after the timeout is shared all the same', async () => {
    const setup: Setup = { dir: 'late', form: 'state', persists: true, loadsLate: true };
    const [page, bob] = [await blank(), await friend(setup)];
    const codeOf = (given: Setup) => (start(given), app.ready.catch(({ code }) => code as string));
    expect(await page.run(codeOf, setup)).toBe('HEARSAY_TIMEOUT');
    await bob.welcome(page);
    await page.run(() => load());
    await write(page, 'late');
    expect(await bob.has(1)).toEqual({ items: ['late'], count: 1 });
  });

  test('an edit of a store that has not loaded counts as unconfirmed, and is not called saved', async () => {
    const page = await blank();
    const edit = async (given: Setup) => {
      start(given);
      add('early');
      return [app.status.unconfirmed, await app.saved().catch(({ code }) => code as string)];
    };
    const setup: Setup = { dir: 'unloaded', form: 'state', persists: true, loadsLate: true };
    expect(await page.run(edit, setup)).toEqual([1, 'HEARSAY_TIMEOUT']);
  });

  test('a chunk that does not load keeps the edits for the reload that the status asks for', async () => {
    const scripts = await bundleInChunks(PAGE);
    const [path, chunk] = Object.entries(scripts).find(([name]) => name.startsWith('/run-in-group'))!;
    const [setup, host] = [{ ...fresh(), group: 'trip' }, await serve(scripts)];
    delete scripts[path];
    tabs.push(await browser!.open(`http://127.0.0.1:${host.port}/`));
    const page = tabs.at(-1)!;
    const outcome = await page.run(async (given) => {
      start(given);
      const code = await app.ready.catch((error: { code: string }) => error.code);
      add('bread');
      return [code, app.status];
    }, setup);
    expect(outcome).toEqual(['HEARSAY_NOT_LOADED', expect.objectContaining({ unconfirmed: 1, needsReload: true })]);
    scripts[path] = chunk;
    await page.reload();
    await page.run((given) => (start(given), app.saved()), setup);
    expect(await itemsAt(page, 0)).toEqual(['bread']);
    host.close();
  });
});
