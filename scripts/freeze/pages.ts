/** What pages have left in a Chromium's IndexedDB and `localStorage`. pages-programs.ts has the pages. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { findChromium, openBrowser, type Tab } from '../../test/browser/chromium.ts';
import { serve } from '../../test/browser/web-server.ts';
import { NODE_PAGE, OFFLINE, SHARE_PAGE, TABS_PAGE, TRUST_PAGE, type PageGlobals } from './pages-programs.ts';
import { readStorage, STORAGE } from './pages-storage.ts';
import { sourcesOf } from './relays-build.ts';
import type { Scene, Stage } from './scene.ts';

declare const start: PageGlobals['start'];
declare const add: PageGlobals['add'];
declare const saved: PageGlobals['saved'];
declare const view: PageGlobals['view'];

/** Makes the next node wait for its database for ever. */
const NO_DATABASE = 'IDBFactory.prototype.open = () => ({})';

async function bundle(source: string, folder: string): Promise<string> {
  const at = (path: string): string => join(folder, 'src', `${path}.ts`);
  const { outputFiles } = await build({
    stdin: { contents: source, resolveDir: folder },
    alias: {
      hearsay: at('index'),
      'hearsay/react': at('integrations/react'),
    },
    define: { RELAY: '"ws://relay.invalid"' },
    banner: { js: OFFLINE },
    tsconfigRaw: {},
    bundle: true,
    format: 'esm',
    write: false,
  });
  return outputFiles[0]!.text;
}

/** Lets `work` use the page, closes that as a user does, and writes what it has left. */
async function inPage<T>(stage: Stage, source: string, work: (tab: Tab) => Promise<T>, ...paths: string[]): Promise<T> {
  if (process.env['HEARSAY_RUN_FOLDER'] === undefined) {
    const home = mkdtempSync(join(tmpdir(), 'hearsay-browser-'));
    process.env['HEARSAY_RUN_FOLDER'] = home;
    process.on('exit', () => rmSync(home, { recursive: true }));
  }
  const chromium = await findChromium();
  if (chromium === undefined) throw new Error('The scenes of pages need Chromium: see test/README.md.');
  const scripts = { '/page.js': await bundle(source, await sourcesOf(stage.release.commit, ...paths)) };
  const [browser, server] = [await openBrowser(chromium), await serve(scripts)];
  try {
    const tab = await browser.open(`http://127.0.0.1:${server.port}/`);
    const expected = await work(tab);
    scripts['/page.js'] = '';
    await tab.reload();
    writeFileSync(join(stage.folder, STORAGE), await readStorage(tab));
    return expected;
  } finally {
    server.close();
    await browser.close();
  }
}

/** 0.1 had IndexedDB, and 0.2 has added files. */
export const page: Scene = {
  name: 'page',
  isFor: ({ name, minor }) => name === '0.1' || name === '0.2' || minor >= 12,
  write: (stage) =>
    inPage(stage, NODE_PAGE, (tab) =>
      tab.run(async () => {
        await start();
        for (const text of ['one', 'two']) await add(text);
        const contents = await view();
        await saved();
        return contents;
      }),
    ),
};

/** Two pages were closed before their node had started. 0.4 had the stash, and 0.8 was the last without serials. */
export const stash: Scene = {
  name: 'page-stash',
  isFor: ({ minor }) => minor === 4 || minor === 8 || minor >= 12,
  write: (stage) =>
    inPage(stage, TABS_PAGE, async (tab): Promise<readonly string[]> => {
      const texts = ['saved', 'stashed', 'stashed later'];
      await tab.run((text) => start().then(() => add(text).then(saved)), texts[0]!);
      for (const text of texts.slice(1)) {
        await tab.reload();
        await tab.load(NO_DATABASE);
        await tab.run((given) => (void start(), add(given)), text);
      }
      return texts;
    }),
};

/** The node has blocked `a`. A page has called `tab.pals.block` for `b`, and was closed before its node had started. */
export const stashedTrust: Scene = {
  name: 'page-trust',
  isFor: ({ minor }) => minor >= 13,
  write: (stage) =>
    inPage(stage, TRUST_PAGE, async (tab): Promise<readonly string[]> => {
      await tab.run(() => start().then(() => add('a')));
      await tab.reload();
      await tab.load(NO_DATABASE);
      await tab.run(() => start().then(() => void add('b')));
      return ['a', 'b'];
    }),
};

export interface FrozenShare {
  /** The number of the page's `migrations`. */
  readonly steps: number;
  /** The second is from a page that was closed before its node had started, and the third before that had loaded. */
  readonly costs: readonly string[];
}

/** 0.5 had `share`, and 0.6 has added `migrations`. */
export const sharedKeys: Scene = {
  name: 'page-share',
  isFor: ({ minor }) => minor === 5 || minor === 6 || minor >= 12,
  write: (stage) =>
    inPage(stage, SHARE_PAGE, async (tab): Promise<FrozenShare> => {
      const steps = stage.release.minor >= 6 ? 1 : 0;
      await tab.run((count) => start(count).then(() => add('tea').then(saved)), steps);
      await tab.reload();
      await tab.load(NO_DATABASE);
      await tab.run((count) => (void start(count), add('cake')), steps);
      await tab.reload();
      const shown = await tab.run((count) => start(count, true).then(() => add('jam').then(view)), steps);
      return { steps, costs: (shown as FrozenShare).costs };
    }),
};

interface LendOfSeventh {
  rename(name: string): Promise<void>;
  addLabel(id: string, label: string): Promise<void>;
  setReach(hops: number, label?: string): Promise<void>;
  publish(offer: object): Promise<void>;
}
declare const lend: LendOfSeventh;
declare const localStorage: { setItem(key: string, text: string): void };

/** The lending example of 0.7 had one setting for all offers. Ann has narrowed it twice between hers. */
export const lending: Scene = {
  name: 'page-lend',
  isFor: ({ minor }) => minor === 7,
  write: (stage) =>
    inPage(
      stage,
      "import * as lend from './examples/lend/src/lend.ts'; globalThis.lend = lend;",
      (tab) =>
        tab.run(async () => {
          const offers: string[] = [];
          const offer = async (what: string): Promise<void> => {
            await lend.publish({ id: what, name: 'Ann', what, note: '', isTaken: false });
            offers.push(what);
          };
          localStorage.setItem('lend-name', 'Ann');
          await lend.rename('Ann');
          await lend.addLabel('b'.repeat(64), 'Family');
          for (const what of ['Tent', 'Drill']) await offer(what);
          await lend.setReach(1);
          await offer('Keys');
          await lend.setReach(1, 'Family');
          await offer('Car');
          return offers;
        }),
      'examples/lend',
    ),
};
