/**
 * Compares the CPU time of one edit of a shared store, from the action until it is saved, with that of another build:
 *
 *     npm run bench -- edit-cost --baseline <a built checkout> [--turns 40]
 *
 * Both builds run in this process, each with a directory of its own, and take turns of 50 edits. A figure is the median
 * of the turns' ratios.
 */
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { createStore } from 'zustand/vanilla';
import { importBuild } from '../lib/baseline.js';
import { median } from '../lib/statistics.js';

/** @typedef {{ id: string | number, title: string, likes: number }} Card */

const { values: flags } = parseArgs({
  options: { baseline: { type: 'string' }, turns: { type: 'string', default: '40' } },
});
if (flags.baseline === undefined) throw new Error('Name a built checkout with --baseline.');
const [EDITS, WARM_UP_TURNS] = [50, 4];
/** @type {Record<string, (count: number) => string | number>} */
const IDS = { random: () => randomUUID(), counted: Number };

/** @param {string | undefined} checkout @param {number} size @param {(count: number) => string | number} idOf */
async function open(checkout, size, idOf) {
  const { createNode, withGossip } = await importBuild(checkout);
  const { zustandState } = await importBuild(checkout, './stores');
  let count = 0;
  /** @returns {Card} */
  const card = () => ({ id: idOf((count += 1)), title: `Card ${count}`, likes: 0 });
  const store = createStore(() => ({ cards: Array.from({ length: size }, card) }));
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-edit-'));
  const node = await createNode({ dir, listen: false });
  const options = { state: zustandState({ cards: [] }), existing: 'share', hops: 1 };
  const app = await node.run('board', withGossip(store, options));
  /** @type {Record<string, (cards: Card[], at: number) => Card[]>} */
  const edits = {
    change: (cards, at) => cards.map((one, index) => (index === at ? { ...one, likes: one.likes + 1 } : one)),
    add: (cards) => [...cards, card()],
    remove: (cards, at) => cards.toSpliced(at, 1),
  };
  return {
    /** @returns the microseconds of one edit of each kind */
    async turn() {
      /** @type {Record<string, number>} */
      const costs = {};
      for (const [kind, edit] of Object.entries(edits)) {
        const start = process.cpuUsage();
        for (let at = 0; at < EDITS; at += 1) {
          store.setState(({ cards }) => ({ cards: edit(cards, Math.floor((at * size) / EDITS)) }));
          await app.saved();
        }
        const { user, system } = process.cpuUsage(start);
        costs[kind] = (user + system) / EDITS;
      }
      return costs;
    },
    close: () => node.close().then(() => rmSync(dir, { recursive: true })),
  };
}

process.stdout.write('| records | ids | edit | baseline, µs | this build, µs | ratio |\n|--:|---|---|--:|--:|--:|\n');
for (const size of [100, 5_000])
  for (const [ids, idOf] of Object.entries(IDS)) {
    const builds = [await open(resolve(flags.baseline), size, idOf), await open(undefined, size, idOf)];
    /** @type {Record<string, number>[][]} */
    const turns = [];
    for (let turn = -WARM_UP_TURNS; turn < Number(flags.turns); turn += 1) {
      const order = turn % 2 === 0 ? builds : builds.toReversed();
      const costs = new Map();
      for (const build of order) costs.set(build, await build.turn());
      if (turn >= 0) turns.push(builds.map((build) => costs.get(build)));
    }
    for (const kind of ['change', 'add', 'remove']) {
      const pairs = turns.map((both) => both.map((costs) => costs[kind] ?? NaN));
      const [before, now] = [0, 1].map((at) => median(pairs.map((pair) => pair[at] ?? NaN)).toFixed(0));
      const ratio = median(pairs.map(([old = NaN, own = NaN]) => own / old)).toFixed(2);
      process.stdout.write(`| ${size} | ${ids} | ${kind} | ${before} | ${now} | ${ratio} |\n`);
    }
    for (const build of builds) await build.close();
  }
