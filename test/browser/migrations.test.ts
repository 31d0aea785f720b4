/** Two releases of a page with `keys`, beside each other in one browser and in two. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { SharedPage } from '../../src/integrations/share/index.ts';
import { newDir } from '../tools/cli/processes.ts';
import { findChromium, type Tab } from './chromium.ts';
import { agreed, find, openSite, press, ROOT, type Site } from './shared-page.ts';

declare const page: SharedPage;
declare const atLoad: string;

const chromium = await findChromium();
let site: Site;

const STEP = `{ up: ({ costs = [] }, idOf) => ({ costs: costs.map((one) => ({ id: idOf(one), what: one.what, cents: 100 * one.euros })) }) }`;

/** Release 0 has euros, and release 1 has cents and ids. @param script runs before the log is open */
function release(version: 0 | 1, script = ''): string {
  const path = `${site.files.size}/`;
  site.files.set(
    `/${path}`,
    `<!doctype html><main></main><script src="/hearsay.js"></script><script>
      var page = hearsay.share({ name: 'costs', user: 'Somebody', relay: '${site.relay.url}', keys: ['costs'], refresh: draw, migrations: [${STEP.repeat(version)}] });
      var read = () => JSON.parse(localStorage.getItem('costs')) ?? [];
      function edit(change) { const costs = read(); change(costs); localStorage.setItem('costs', JSON.stringify(costs)); draw(); }
      function draw() { return document.querySelector('main').textContent = read().map((one) => ${version ? 'one.cents' : 'one.euros'}) + '.'; }
      var atLoad = draw();
      ${script};
      document.querySelector('main').title = location.href;
    </script>`,
  );
  return site.url + path;
}

const evaluate = (tab: Tab, code: string): Promise<unknown> => tab.run((text) => globalThis.eval(text), code);
const edit = (tab: Tab, code: string) => evaluate(tab, `edit((costs) => ${code}), page.app.saved()`);
const shows = (tab: Tab, text: string) => find(tab, 'main', `${text}.`);

async function go(tab: Tab, url: string): Promise<void> {
  await tab.load(`location.href = ${JSON.stringify(url)}`);
  await find(tab, `main[title="${url}"]`);
}

async function withTea(profile?: string): Promise<Tab> {
  const tab = await site.browser.open(release(0), profile);
  await edit(tab, "costs.push({ what: 'tea', euros: 12 })");
  return tab;
}

(chromium === undefined ? describe.skip : describe)('a page with `migrations`', () => {
  beforeAll(async () => {
    const dir = newDir();
    await promisify(execFile)(process.execPath, ['scripts/build/classic-script.js', dir], { cwd: ROOT });
    site = await openSite(chromium!);
    for (const name of ['hearsay.js', 'hearsay-node.js']) site.files.set(`/${name}`, readFileSync(`${dir}/${name}`));
  });
  afterAll(() => site.close());

  test('a new tab converts what an old tab has written, and the other new tabs follow', async () => {
    const old = await withTea();
    const first = await site.browser.open(release(1));
    await edit(first, "costs.push({ id: 'new', cents: 5 })");
    await edit(old, 'costs[0].euros = 13');
    const second = await site.browser.open(release(1));
    expect(await second.run(() => atLoad)).toMatch(/^1300\b/);
    for (const tab of [first, second]) await shows(tab, '1300,5');
    expect(await old.run(() => page.app.status.isOutdated)).toBe(true);
    await edit(old, 'costs[0].euros = 14');
    expect(await old.run(() => page.app.status.isOutdated)).toBe(true);
    for (const tab of [old, first, second]) await tab.close();
  });

  test('an edit before the start shares lasting ids, and a reset after a rollback shares nothing', async () => {
    const tab = await withTea('Ids');
    await go(
      tab,
      release(1, "edit((costs) => (costs[0].cents += 1, costs.push({ id: 'tip', cents: 5, to: costs[0].id })))"),
    );
    await tab.run(() => page.app.saved());
    await go(tab, release(0, 'edit((costs) => costs.length || costs.push({ euros: 99 }))'));
    await shows(tab, '12');
    await go(tab, release(1));
    await shows(tab, '1201,5');
    const [tea, tip] = (await evaluate(tab, 'read()')) as Record<string, unknown>[];
    expect([tea!['id'], tip!['to']]).toEqual([expect.stringMatching(/^[\w-]{16}$/), tea!['id']]);
    await tab.close();
  });

  test('data that the new app has written past the hooks are not converted again', async () => {
    const tab = await site.browser.open(release(1), 'Unnoted');
    await tab.run(() => page.app.ready.then(() => page.app.close()));
    await evaluate(tab, "edit((costs) => costs.push({ id: 'new', cents: 5 }))");
    await go(tab, release(1));
    expect(await tab.run(() => atLoad)).toBe('5.');
    await tab.close();
  });

  test.each([0, 1])('an update hands back the keys only if they have outside edits: %i', async (count) => {
    const tab = await withTea(`Outside${count}`);
    await tab.run(() => page.app.close());
    await evaluate(tab, `edit((costs) => costs[0].euros += ${count})`);
    await go(tab, release(1, 'var warnings = []; console.warn = (_, event) => warnings.push(event)'));
    await tab.run(() => page.app.saved());
    await shows(tab, '1200');
    const handedBack = { name: 'state-replaced', previous: { costs: [{ cents: 1300 }] } };
    expect(await evaluate(tab, 'warnings')).toMatchObject(Array(count).fill(handedBack));
    await tab.close();
  });

  test('an edit of an old page whose app never ran counts in its own version', async () => {
    const tab = await withTea('Early');
    const rest = site.files.get('/hearsay-node.js')!;
    site.files.set('/hearsay-node.js', 'await new Promise(() => {});');
    await go(tab, release(0, 'edit((costs) => costs.push({ euros: 3 }))'));
    site.files.set('/hearsay-node.js', rest);
    await go(tab, release(1));
    expect(await tab.run(() => page.app.history())).toHaveLength(2);
    await shows(tab, '1200,300');
    await tab.close();
  });

  test('the bar takes back an old phone’s wipe, and hands an overridden value back after the update', async () => {
    const ann = await withTea('Ann');
    await edit(ann, '[1, 2, 3, 4].map((euros) => costs.push({ euros }))');
    const cat = await agreed(await site.browser.open(await ann.run(() => page.invite('Cat')), 'Cat'));
    await shows(cat, '12,1,2,3,4');
    await go(ann, release(1));
    await edit(ann, 'costs[0].cents = 7');
    await find(cat, 'main', '', 'click');
    await edit(cat, 'costs.splice(0)');
    await press(ann, 'Bring back');
    await shows(ann, '7,100,200,300,400');
    await shows(cat, '12,1,2,3,4');
    await edit(cat, 'costs[0].euros = 15');
    await go(cat, release(1));
    expect((await find(cat, '.note p', 'Somebody with a newer')).text).toMatch(/Yours was: 1500$/);
    for (const tab of [ann, cat]) await tab.close();
  });
});
