/** What pages of each release have stored in a browser. scripts/freeze/pages.ts says what that is. */
import { afterAll, describe, expect, test } from '@jest/globals';
import { build } from 'esbuild';
import {
  NODE_PAGE,
  OFFLINE,
  SHARE_PAGE,
  TABS_PAGE,
  TRUST_PAGE,
  type PageGlobals,
} from '../../scripts/freeze/pages-programs.ts';
import { page, sharedKeys, stash, stashedTrust, type FrozenShare } from '../../scripts/freeze/pages.ts';
import { ROOT } from '../../scripts/freeze/build-release.ts';
import type { Scene } from '../../scripts/freeze/scene.ts';
import { findChromium, openBrowser } from '../browser/chromium.ts';
import { serve } from '../browser/web-server.ts';
import { expectSoon, releasesOf } from './open-fixture.ts';
import { thaw } from './pages-site.ts';

declare const start: PageGlobals['start'];
declare const add: PageGlobals['add'];
declare const saved: PageGlobals['saved'];
declare const view: PageGlobals['view'];
declare const warnings: unknown[][];
declare const localStorage: object;

const chromium = await findChromium();
const browser = chromium && (await openBrowser(chromium));
const scripts = { '/page.js': '', '/favicon.ico': '' };
const server = await serve(scripts);
const bundles = new Map<string, Promise<string>>();
afterAll(async () => (server.close(), browser?.close()));

async function bundle(contents: string): Promise<string> {
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: ROOT },
    tsconfig: `${ROOT}config/tsconfig.browser.json`,
    alias: { hearsay: `${ROOT}src/index.ts` },
    banner: {
      js: `${OFFLINE} globalThis.warnings = []; console.warn = (...parts) => globalThis.warnings.push(parts);`,
    },
    bundle: true,
    format: 'esm',
    write: false,
  });
  return outputFiles[0]!.text;
}

/** Loads today's page in a profile of its own, which has the fixture. */
async function open<Expected>(release: string, { name }: Scene, source: string) {
  scripts['/page.js'] = '';
  const tab = await browser!.open(`http://127.0.0.1:${server.port}/`, `${name} of ${release}`);
  const { expected, prelude } = await thaw<Expected>(tab, release, name);
  if (!bundles.has(source)) bundles.set(source, bundle(source));
  scripts['/page.js'] = prelude + (await bundles.get(source));
  await tab.reload();
  const reload = async (...handedBack: readonly unknown[]): Promise<void> => {
    const printed = await tab.run(() => warnings.map((parts) => parts.at(-1)));
    expect([...tab.complaints, ...printed]).toEqual(handedBack);
    await tab.reload();
  };
  return { tab, expected, reload };
}

(chromium === undefined ? describe.skip : describe)('a page', () => {
  test.each(releasesOf(page))('has the friends, values, messages and files of $name, and goes on', async ({ name }) => {
    type View = Readonly<Record<'friends' | 'notes' | 'diary', readonly string[]>>;
    const { tab, expected, reload } = await open<View>(name, page, NODE_PAGE);
    expect(await tab.run(() => start().then(view))).toEqual(expected);
    await tab.run(() => add('new').then(saved));
    await reload();
    expect(await tab.run(() => start().then(view))).toEqual({
      ...expected,
      friends: [...expected.friends, '2'.padEnd(64, 'a')],
      notes: [...expected.notes, 'new'],
      diary: [...expected.diary, 'Ann: new', 'Ann: file newnewnew'],
    });
    await tab.close();
  });

  test.each(releasesOf(stash))(
    'has each saved and each stashed change of $name once, and goes on',
    async ({ name }) => {
      const { tab, expected, reload } = await open<readonly string[]>(name, stash, TABS_PAGE);
      const viewOf = (items: readonly string[]) => ({ store: { items, count: items.length }, list: items });
      const stashed = () =>
        tab.run(() => Object.keys(localStorage).filter((key) => key.startsWith('hearsay-unsaved/')));
      expect(await stashed()).toHaveLength(4);
      expect(await tab.run(() => start().then(saved).then(view))).toEqual(viewOf(expected));
      await tab.run(() => add('new').then(saved));
      await reload();
      expect(await tab.run(() => start().then(saved).then(view))).toEqual(viewOf([...expected, 'new']));
      expect(await stashed()).toEqual([]);
      await tab.close();
    },
  );

  test.each(releasesOf(stashedTrust))(
    'makes the block that a page of $name has stashed, and keeps it',
    async ({ name }) => {
      const { tab, expected, reload } = await open<readonly string[]>(name, stashedTrust, TRUST_PAGE);
      const stashed = () =>
        tab.run(() => Object.keys(localStorage).filter((key) => key.startsWith('hearsay-unsaved/')));
      expect(await stashed()).toHaveLength(1);
      await tab.run(() => start().then(saved));
      // The stashed call starts before a `use`, which does not wait for its end.
      await expectSoon(async () => [await stashed(), await tab.run(() => view())], [[], expected]);
      await reload();
      expect(await tab.run(() => start().then(view))).toEqual(expected);
      await tab.close();
    },
  );

  describe.each(releasesOf(sharedKeys))('with the shared keys of $name', ({ name }) => {
    test.each([0, 1])('has them before and after its start, with %i further migrations, and goes on', async (more) => {
      const { tab, expected, reload } = await open<FrozenShare>(name, sharedKeys, SHARE_PAGE);
      const costs = expected.costs.map((cost) => cost + '*'.repeat(more));
      const show = () => tab.run((steps) => start(steps).then(saved).then(view), expected.steps + more);
      expect(await show()).toEqual({ atLoad: costs, costs });
      await tab.run(() => add('new').then(saved));
      // A migration hands back keys that are ahead of the log, although the stash has that edit here.
      await reload(...Array<object>(more).fill({ name: 'state-replaced', reason: 'migration', previous: { costs } }));
      expect(await show()).toEqual({ atLoad: [...costs, 'new'], costs: [...costs, 'new'] });
      await tab.close();
    });
  });
});
