// The CPU of the bar's list of changes over a long log: node bench/changes.js [--changes 10000] [--baseline <0.5>]
import { strictEqual } from 'node:assert';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { createStore } from 'zustand/vanilla';
import { importBuild } from './lib/baseline.js';
import { built } from './lib/built.js';

const { values } = parseArgs({
  options: { changes: { type: 'string', default: '10000' }, baseline: { type: 'string' } },
});
/** The longest row of 0.5. */
const KEYS = 50;
const CARDS = Math.ceil(Number(values.changes) / KEYS);
const { changeRows } = await built('integrations/share/bar/change-rows');

/** @typedef {{ open(app: any): Promise<string[]>, takeBack(app: any, ids: string[]): Promise<unknown> }} Panel */

/** @type {Panel} The calls of the panel. `open` returns the ids of the first row. */
const PANEL = {
  open: async (app) => changeRows(await app.history())[0].map((/** @type {any} */ { id }) => id),
  takeBack: (app, ids) => app.revert(ids),
};

/** @type {Panel} 0.5 reads an earlier state for each of 12 titles, and takes a row back key by key. */
const BASELINE_PANEL = {
  async open(app) {
    const ids = (await app.history({ limit: 1_000 })).map((/** @type {any} */ { id }) => id);
    await app.history({ limit: 1 });
    for (let row = 1; row <= Math.min(12, CARDS); row += 1) await app.stateBefore(ids.at(-row * KEYS));
    return ids.slice(-KEYS).reverse();
  },
  async takeBack(app, ids) {
    for (const id of ids) await app.revert(id);
  },
};

/** @param {() => Promise<unknown>} work */
async function cpuMs(work) {
  const start = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(start);
  return (user + system) / 1_000;
}

/** @param {string} name @param {any} library @param {Panel} panel */
async function measure(name, library, panel) {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-changes-'));
  const node = await library.createNode({ dir, listen: false, direct: false });
  const initial = { cards: /** @type {any[]} */ ([]) };
  const store = createStore(() => initial);
  const state = { get: store.getState, set: store.setState, subscribe: store.subscribe, initial, immutable: true };
  const agent = library.withGossip(store, { state, text: ['cards.*.note'], intervalMs: 0 });
  const app = await node.run('board', agent, { in: await node.group('board') });
  store.setState({ cards: Array.from({ length: CARDS }, (_, n) => ({ id: `c${n}`, title: `Card ${n}`, note: '' })) });
  for (let at = 0; at < CARDS; at += 1) {
    await app.saved();
    for (let key = 0; key < KEYS; key += 1) {
      const { cards } = store.getState();
      store.setState({ cards: cards.with(at, { ...cards[at], note: cards[at].note + (key % 10) }) });
      await Promise.resolve();
    }
  }
  await app.saved();
  /** @type {string[]} */
  let row = [];
  const firstMs = await cpuMs(() => panel.open(app));
  const secondMs = await cpuMs(async () => (row = await panel.open(app)));
  const takeBackMs = await cpuMs(() => panel.takeBack(app, row));
  strictEqual(row.length, KEYS);
  strictEqual(store.getState().cards.filter(({ note }) => note === '').length, 1);
  const times = [firstMs, secondMs, takeBackMs].map((ms) => `${ms.toFixed(0)} ms`);
  console.log(`| ${name} | ${times.join(' | ')} |`);
  await node.close();
  rmSync(dir, { recursive: true });
}

console.log(`| build | first opening | second opening | taking back ${KEYS} keys |\n|---|--:|--:|--:|`);
await measure('this one', await importBuild(), PANEL);
if (values.baseline !== undefined) await measure('baseline', await importBuild(values.baseline), BASELINE_PANEL);
