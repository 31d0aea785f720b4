/** A page under `share` fills its quotas, is warned, and starts afresh. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { Attachment } from '../../src/index.ts';
import type { SharedPage } from '../../src/integrations/share/index.ts';
import { findChromium, type Tab } from './chromium.ts';
import { agreed, bundlePage, expectUsable, find, openSite, press, ROOT, type Site } from './shared-page.ts';

interface Data {
  readonly note: string;
  readonly ticks: number;
  readonly cards: readonly { readonly id: string; readonly photo?: Attachment }[];
}
declare const page: SharedPage;
declare const read: () => Data;
declare const write: (change: Partial<Data>) => void;
declare const warnings: string[];
declare const until: (holds: () => unknown) => Promise<void>;
declare const Storage: { prototype: { setItem: (key: string, text: string) => void } };
declare const location: { reload(): void };

const chromium = await findChromium();
let site: Site;

const NARROW = 320;
const SMALL_LOG = { node: { direct: false, limits: { maxLogBytes: 2 ** 20 } } };
const html = (title: string): string =>
  `<!doctype html><html lang="en"><title>Test</title><meta name="viewport" content="width=device-width"><link rel="stylesheet" href="/font.css"><main><h1>${title}</h1></main>`;

const SCRIPT = (relay: string): string => `
  import { share } from 'hearsay/share';
  import { zustandState } from 'hearsay/stores';
  import { createStore } from 'zustand/vanilla';
  const { isPlain, hasStep, ...given } = JSON.parse(new URLSearchParams(location.search).get('options'));
  const empty = { note: '', ticks: 0, cards: [] };
  const store = createStore(() => empty);
  const source = given.keys ? { refresh: isPlain ? undefined : () => {} } : { store, state: zustandState(Object.keys(empty)), counters: ['ticks'] };
  if (hasStep) given.migrations = [{ up: (old) => ({ ...old, ticks: old.ticks * 100 }) }];
  window.warnings = [];
  console.warn = (...parts) => warnings.push(parts.join(' '));
  window.page = share({ name: 'board', relay: '${relay}', node: { direct: false }, ...source, ...given });
  window.read = () => (given.keys ? JSON.parse(localStorage.getItem('data')) ?? empty : store.getState());
  window.write = (change) =>
    given.keys ? localStorage.setItem('data', JSON.stringify({ ...read(), ...change })) : store.setState(change);
  window.until = async (holds) => {
    for (const endMs = Date.now() + 90_000; !holds(); await new Promise((next) => setTimeout(next, 25)))
      if (Date.now() > endMs) throw new Error(holds + ' fails at ' + JSON.stringify(page.app.status));
  };`;

const urlOf = (options: object, link = site.url): string =>
  link.replace(/#|$/, `?options=${encodeURIComponent(JSON.stringify(options))}$&`);
const note = (tab: Tab, text: string): Promise<unknown> => find(tab, '.note p', text);
const settled = (tab: Tab): Promise<unknown> => find(tab, 'div:not(:has(dialog[open])) > .bar');
const data = (tab: Tab): Promise<Data> => tab.run(() => page.app.ready.then(read));
const groups = (tab: Tab): Promise<readonly string[]> => tab.run(() => page.tab.use((node) => node.groups));
const warned = (tab: Tab): Promise<string[]> => tab.run(() => warnings.map((text) => text.split(' ')[1]!));
const synced = (tab: Tab): Promise<void> =>
  tab.run(async () => {
    await until(() => page.app.status.isCaughtUp && page.app.status.unconfirmed === 0);
    await page.inGroup((group) => until(() => group.keepers[0]?.hasAll));
  });

/** A tab's profile ends with it, so a person who closes the app goes to another page. */
async function leave(tab: Tab): Promise<void> {
  await tab.load("location.replace('/away')");
  await find(tab, 'h1', 'Away');
}

async function visit(tab: Tab, url: string): Promise<void> {
  await tab.load(`location.replace(${JSON.stringify(url)})`);
  await find(tab, '.summary');
}

const addPhoto = (tab: Tab, id: string, bytes: number): Promise<void> =>
  tab.run(
    async (name, size) => {
      const photo = await page.inGroup((group) => group.attach(new Uint8Array(size).fill(size)));
      write({ cards: [...read().cards, { id: name, photo }] });
      await page.app.saved();
    },
    id,
    bytes,
  );
const photoSizes = (tab: Tab): Promise<number[]> =>
  tab.run(() =>
    page.inGroup((group) => Promise.all(read().cards.map(async ({ photo }) => (await group.file(photo!).blob()).size))),
  );
const fillUntil = (tab: Tab, field: keyof SharedPage['app']['status']): Promise<void> =>
  tab.run(async (flag) => {
    const { app } = page;
    while (!app.status[flag]) {
      write({ ticks: read().ticks + 1, note: String(read().ticks).padEnd(8_000) });
      await app.saved().catch(() => until(() => app.status[flag]));
      await until(() => app.status.unconfirmed === 0 || app.status[flag]);
    }
  }, field);

async function newLink(tab: Tab, label: string): Promise<string> {
  await find(tab, `[aria-label="${label}"]`, '', 'click');
  return (await find(tab, 'input[readonly], .problem')).text;
}

(chromium === undefined ? describe.skip : describe)('a shared page', () => {
  beforeAll(async () => {
    site = await openSite(chromium!, undefined, ['--quota', '1MB']);
    site.files.set('/', `${html('Board')}<script type="module" src="/page.js"></script>`);
    site.files.set('/away', html('Away'));
    for (const file of await bundlePage({ stdin: { contents: SCRIPT(site.relay.url), resolveDir: ROOT } }))
      site.files.set(...file);
  });
  afterAll(() => site.close());

  test.each([
    { options: {}, changes: 2 },
    { options: { intervalMs: 0 }, changes: 10 },
  ])('with $options, a burst of 10 edits makes $changes changes', async ({ options, changes }) => {
    const tab = await site.browser.open(urlOf(options), 'Ann');
    const count = await tab.run(async () => {
      await page.app.ready;
      const nowMs = Date.now();
      Date.now = () => nowMs;
      for (let ticks = 1; ticks <= 10; ticks += 1) await Promise.resolve(write({ ticks }));
      await page.app.saved();
      return (await page.app.history()).length;
    });
    expect(count).toBe(changes);
    await tab.close();
  });

  test('a timer gets one warning with its path, and a local field gets none', async () => {
    const tab = await site.browser.open(urlOf({ keys: ['data'], local: ['data.note'] }), 'Ann');
    const texts = await tab.run(async () => {
      await page.app.ready;
      for (let second = 1; second <= 40; second += 1) {
        performance.now = () => second * 1_000;
        write(second <= 20 ? { note: String(second) } : { ticks: second });
        await page.app.saved();
      }
      return warnings;
    });
    expect(texts).toEqual([expect.stringMatching(/saves-by-itself.*`data\.ticks`.*`local`/)]);
    await tab.close();
  });

  const WALLS = [
    { wall: 'log', options: SMALL_LOG, flag: 'isLog', subject: 'This group', names: ['nearly-full', 'log-full'] },
    {
      wall: 'relay',
      options: { keys: ['data'] },
      flag: 'isKeeper',
      subject: 'The shared storage',
      names: ['relay-nearly-full', 'relay-full'],
    },
  ] as const;

  test.each(WALLS)(
    'a family that is never online together fills the $wall, starts afresh, and keeps its photos',
    async ({ wall, options, flag, subject, names }) => {
      const home = urlOf({ ...options, user: 'Ann' });
      const ann = await site.browser.open(home, 'Ann');
      await addPhoto(ann, 'anns', 1_000);
      const links = await ann.run(async () => [await page.invite('Bob'), await page.invite('Cat')]);
      await leave(ann);
      const bob = await agreed(await site.browser.open(urlOf(options, links[0]), 'Bob'));
      await synced(bob);
      await addPhoto(bob, 'bobs', 2_000);
      await synced(bob);
      const turnOf = async (tab: Tab): Promise<void> => {
        await leave(tab === ann ? bob : ann);
        await visit(tab, tab === ann ? home : urlOf(options));
      };

      await turnOf(ann);
      await synced(ann);
      await fillUntil(ann, `${flag}NearlyFull`);
      await note(ann, `${subject} is nearly full`);
      await synced(ann);
      await turnOf(bob);
      await note(bob, `${subject} is nearly full`);
      await expectUsable(bob, `${wall}-nearly-full`, NARROW);
      expect(await warned(bob)).toContain(names[0]);
      await turnOf(ann);
      await synced(ann);
      await fillUntil(ann, `${flag}Full`);
      await note(ann, wall === 'log' ? 'A change of yours was not kept, because this group is too full' : subject);
      await expectUsable(ann, `${wall}-refused`, NARROW);
      if (wall === 'log') await synced(ann);
      await turnOf(bob);
      await note(bob, `${subject} is full`);
      await expectUsable(bob, `${wall}-full`, NARROW);
      expect(await warned(bob)).toContain(names[1]);

      await turnOf(ann);
      const present = await data(ann);
      await press(ann, 'Start afresh', '.note');
      await find(ann, 'dialog h2', 'Start afresh in a new group?');
      await expectUsable(ann, `${wall}-question`, NARROW);
      await press(ann, 'Start afresh', 'dialog');
      const forBob = await newLink(ann, 'Make a link: Bob');
      await expectUsable(ann, `${wall}-link`, NARROW);
      await ann.reload();
      await note(ann, 'You have started afresh');
      await expectUsable(ann, `${wall}-reminder`, NARROW);
      await press(ann, 'Send new links');
      expect(await newLink(ann, 'Show link: Bob')).toBe(forBob);
      await press(ann, 'Back to the list');
      await find(ann, '.list li', 'Cat');
      await expectUsable(ann, `${wall}-list`, NARROW);
      const forCat = await newLink(ann, 'Make a link: Cat');
      await press(ann, 'Back to the list');
      await press(ann, 'I have sent them all');
      if (wall === 'log') await find(ann, '.note:has(blockquote) .close', '', 'click');
      await find(ann, '.notes > .note:only-child', 'Save your own link');
      expect(await data(ann)).toEqual(present);

      await turnOf(bob);
      await note(bob, 'This group has moved. Ask Ann');
      await expectUsable(bob, `${wall}-moved`, NARROW);
      const old = await data(bob);
      expect(await groups(bob)).toEqual(['board']);
      await bob.load(`location.hash = ${JSON.stringify(new URL(forBob).hash)}`);
      await agreed(bob);
      await find(bob, '.prompt p', 'Your group has moved');
      await expectUsable(bob, `${wall}-switch`, NARROW);
      await press(bob, 'Switch', '.prompt');
      await settled(bob);
      await synced(bob);
      expect(await data(bob)).toEqual(present);
      await addPhoto(bob, 'later', 3_000);
      await synced(bob);
      await press(bob, '', '.pill');
      await find(bob, '.list small', 'Old group');
      await expectUsable(bob, `${wall}-people`, NARROW);
      await press(bob, 'Switch', '.list');
      await note(bob, 'This group has moved');
      await settled(bob);
      expect(await data(bob)).toEqual(old);
      await leave(bob);

      const cat = await agreed(await site.browser.open(urlOf(options, forCat), 'Cat'));
      await synced(cat);
      expect(await photoSizes(cat)).toEqual([1_000, 2_000, 3_000]);
      await Promise.all([ann, bob, cat].map((tab) => tab.close()));
    },
  );

  test('files warn every member before and at their quota', async () => {
    const ann = await site.browser.open(urlOf({ user: 'Ann' }), 'Ann');
    const bob = await agreed(await site.browser.open(urlOf({}, await ann.run(() => page.invite('Bob'))), 'Bob'));
    await addPhoto(ann, 'first', 430_000);
    for (const tab of [ann, bob]) await note(tab, 'The shared storage for photos and files is nearly full');
    await expectUsable(bob, 'files-nearly-full', NARROW);
    await addPhoto(ann, 'second', 200_000);
    await note(bob, 'The shared storage is too full for some photos');
    await expectUsable(bob, 'files-full', NARROW);
    expect(await warned(bob)).toEqual(expect.arrayContaining(['files-nearly-full', 'files-full']));
    await Promise.all([ann.close(), bob.close()]);
  });

  test('the bar says that changes are missing', async () => {
    const ann = await site.browser.open(urlOf({ user: 'Ann' }), 'Ann');
    const bob = await agreed(await site.browser.open(urlOf(SMALL_LOG, await ann.run(() => page.invite('Bob'))), 'Bob'));
    await synced(bob);
    await leave(bob);
    await ann.run(() => (write({ note: 'x'.repeat(500_000) }), page.app.saved()));
    await synced(ann);
    await ann.close();
    await visit(bob, urlOf(SMALL_LOG));
    await note(bob, 'Some changes are missing here');
    await find(bob, '.summary', 'Changes are missing');
    await expectUsable(bob, 'incomplete', NARROW);
    await bob.close();
  });

  test('two tabs that start afresh at once found one group, and both show it', async () => {
    const first = await site.browser.open(urlOf({ user: 'Ann' }));
    await first.run(() => (write({ ticks: 7 }), page.invite('Bob')));
    const second = await site.browser.open(urlOf({ user: 'Ann' }));
    await data(second);
    const tabs = [first, second];
    expect(await Promise.all(tabs.map((tab) => tab.run(() => page.startAfresh())))).toEqual([['Bob'], ['Bob']]);
    await second.run(() => (write({ ticks: read().ticks + 1 }), page.app.saved()));
    await first.run(() => until(() => read().ticks === 8));
    expect(await groups(first)).toEqual(['board', 'board-2']);
    await Promise.all(tabs.map((tab) => tab.close()));
  });

  test.each([{}, { keys: ['data'] }, { keys: ['data'], isPlain: true }, { hasStep: true }])(
    'with %j, each edit during a fresh start counts once',
    async (options) => {
      const tab = await site.browser.open(urlOf(options), 'Ann');
      const count = await tab.run(async () => {
        await page.app.ready;
        let edits = 0;
        const timer = setInterval(() => ((edits += 1), write({ ticks: read().ticks + 1 })));
        await page.startAfresh();
        clearInterval(timer);
        await page.app.saved();
        return edits;
      });
      await tab.reload();
      expect(count).toBeGreaterThan(1);
      expect((await data(tab)).ticks).toBe(count);
      await tab.close();
    },
  );

  test.each([
    { step: 'it has named the new group', last: '"to":"board-2"', isWritten: true },
    { step: 'the new group has the data', last: '"group":"board-2"', isWritten: false },
  ])('a page that ends once $step finishes at its next load', async (end) => {
    const tab = await site.browser.open(urlOf({ user: 'Ann' }), 'Ann');
    await tab.run(async ({ last, isWritten }) => {
      write({ ticks: 7, cards: [{ id: 'milk' }] });
      await page.invite('Bob');
      const { setItem } = Storage.prototype;
      Storage.prototype.setItem = function (key, value) {
        if (!value.includes(last)) return setItem.call(this, key, value);
        if (isWritten) setItem.call(this, key, value);
        Storage.prototype.setItem = () => undefined;
        location.reload();
      };
      void page.startAfresh();
    }, end);
    await find(tab, '.list li', 'Bob');
    expect(await data(tab)).toEqual({ note: '', ticks: 7, cards: [{ id: 'milk' }] });
    expect(await groups(tab)).toEqual(['board', 'board-2']);
    await tab.close();
  });

  test('a removed person is offered no link, hears of no move, and cannot start one', async () => {
    const ann = await site.browser.open(urlOf({ user: 'Ann' }), 'Ann');
    const link = await ann.run(() => page.invite('Bob').then(() => page.invite('Eve')));
    const eve = await agreed(await site.browser.open(urlOf({}, link), 'Eve'));
    await find(ann, '.summary', 'Online: Eve');
    await ann.run(() => page.inGroup((group) => group.remove(group.people.find(({ name }) => name === 'Eve')!.id)));
    expect(await ann.run(() => page.startAfresh())).toEqual(['Bob']);
    await find(eve, '.summary', 'You were removed');
    expect(await eve.run(() => page.startAfresh().catch(({ code }: { code: string }) => code))).toBe(
      'HEARSAY_NOT_A_MEMBER',
    );
    expect([await groups(eve), await warned(eve)]).toEqual([['board'], []]);
    await Promise.all([ann.close(), eve.close()]);
  });

  test('an older app switches only after its update, and the bar then has the text of its late change', async () => {
    const ann = await site.browser.open(urlOf({ user: 'Ann', hasStep: true }), 'Ann');
    const bob = await agreed(await site.browser.open(urlOf({}, await ann.run(() => page.invite('Bob'))), 'Bob'));
    await bob.run(() => page.app.ready.then(() => write({ ticks: 1 })));
    await ann.run(() => until(() => read().ticks === 100));
    await ann.run(() => page.startAfresh());
    await note(bob, 'This group has moved');
    await bob.run(() => (write({ note: 'Buy nails' }), page.app.saved()));
    await bob.load(`location.hash = ${JSON.stringify(new URL(await ann.run(() => page.invite('Bob'))).hash)}`);
    await agreed(bob);
    await find(bob, '.prompt p', 'Ann has started afresh, and is the owner');
    await press(bob, 'Switch', '.prompt');
    await note(bob, 'The new group needs a newer version');
    await expectUsable(bob, 'update-to-switch', NARROW);
    expect(await data(bob)).toMatchObject({ note: 'Buy nails', ticks: 1 });
    await visit(bob, urlOf({ hasStep: true }));
    await find(bob, '.words blockquote', 'Buy nails');
    expect(await data(bob)).toMatchObject({ note: '', ticks: 100 });
    // Otherwise each later visit would read the old group, and bring back a text that Bob has dismissed.
    await bob.run(() => until(() => !JSON.stringify(Reflect.get(globalThis, 'localStorage')).includes('filesFrom')));
    await Promise.all([ann.close(), bob.close()]);
  });

  test('a member starts again in place of a lost founder, and reads that this makes them the owner', async () => {
    const ann = await site.browser.open(urlOf({ user: 'Ann' }), 'Ann');
    const bob = await agreed(await site.browser.open(urlOf({}, await ann.run(() => page.invite('Bob'))), 'Bob'));
    await synced(bob);
    await ann.run(() => page.startAfresh());
    await note(bob, 'This group has moved. Ask Ann');
    await ann.close();
    await press(bob, 'People', '.note');
    await press(bob, 'Start afresh', '.panel');
    await find(bob, 'dialog .warning', 'Ann has started afresh already');
    await find(bob, 'dialog .warning', 'You become the owner of the new group, in place of Ann');
    await expectUsable(bob, 'second-start', NARROW);
    await press(bob, 'Start afresh', '.choices');
    await find(bob, '[aria-label="Make a link: Ann"]');
    await bob.close();
  });

  test('a replaced link ends the link to the old group, too', async () => {
    const ann = await site.browser.open(urlOf({ user: 'Ann' }), 'Ann');
    const first = await ann.run(() => page.invite('Bob'));
    const bob = await agreed(await site.browser.open(urlOf({}, first), 'Bob'));
    await synced(bob);
    const second = await ann.run(() => page.startAfresh().then(() => page.invite('Bob')));
    await bob.load(`location.hash = ${JSON.stringify(new URL(second).hash)}`);
    await agreed(bob);
    await press(bob, 'Switch', '.prompt');
    await settled(bob);
    await press(bob, '', '.pill');
    for (const label of ['Bob (you)', 'Replace my link']) await press(bob, label, '.panel');
    await find(bob, '.hint', 'After a fresh start');
    await expectUsable(bob, 'replace-link', NARROW);
    await press(bob, 'Replace my link', '.choices');
    await find(bob, '.outcome', 'Your earlier links no longer work');
    const finder = await agreed(await site.browser.open(urlOf({}, first), 'Eve'));
    await find(finder, '.problem', 'This link no longer works');
    await Promise.all([ann, bob, finder].map((tab) => tab.close()));
  });

  test('data that alone exceed the quota stay where they are, and nobody hears of a move', async () => {
    const tab = await site.browser.open(urlOf({}), 'Ann');
    await tab.run(() => (write({ note: 'x'.repeat(270_000) }), page.app.saved()));
    await leave(tab);
    await visit(tab, urlOf(SMALL_LOG));
    await press(tab, 'Start afresh', '.note');
    await press(tab, 'Start afresh', 'dialog');
    await find(tab, '.prompt .problem', 'There is no room');
    await expectUsable(tab, 'afresh-failed', NARROW);
    expect(tab.complaints).toEqual([]);
    expect(await groups(tab)).toEqual(['board']);
    expect(await tab.run(() => [read().note.length, 'movedBy' in page.app.status])).toEqual([270_000, false]);
    await tab.close();
  });
});
