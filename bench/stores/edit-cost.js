/**
 * Compares the CPU time of one edit of a shared store, from the action until it is saved, with that of another build:
 *
 *     npm run bench -- edit-cost --baseline <a built checkout> [--processes 6] [--turns 20] [--records 100,5000]
 *
 * Both builds run in one process, each with a directory of its own, and take turns of 50 edits. The compiler's choices
 * and the order of loading shift all ratios of a process by a few percent. So several processes run, half of them in
 * each order, and a figure is the median of all their turns. A copy of this build as the baseline shows the noise.
 */
import { execFileSync } from 'node:child_process';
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
  options: {
    baseline: { type: 'string' },
    processes: { type: 'string', default: '6' },
    turns: { type: 'string', default: '20' },
    records: { type: 'string', default: '100,5000' },
    child: { type: 'string' },
  },
});
if (flags.baseline === undefined) throw new Error('Name a built checkout with --baseline.');
const CHECKOUTS = [resolve(flags.baseline), undefined];
const [EDITS, WARM_UP_TURNS] = [50, 6];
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

/** @typedef {{ row: string, before: number, now: number }} Pair */

/** @param {number[]} order of {@link CHECKOUTS} @returns {AsyncGenerator<Pair>} */
async function* measure(order) {
  for (const size of flags.records.split(',').map(Number))
    for (const [ids, idOf] of Object.entries(IDS)) {
      const builds = [];
      for (const at of order) builds.push({ at, ...(await open(CHECKOUTS[at], size, idOf)) });
      for (let turn = -WARM_UP_TURNS; turn < Number(flags.turns); turn += 1) {
        const costs = [];
        for (const build of turn % 2 === 0 ? builds : builds.toReversed()) costs[build.at] = await build.turn();
        const [before = {}, now = {}] = turn < 0 ? [] : costs;
        for (const [kind, cost] of Object.entries(now))
          yield { row: `${size} | ${ids} | ${kind}`, before: before[kind] ?? NaN, now: cost };
      }
      for (const build of builds) await build.close();
    }
}

if (flags.child === undefined) {
  /** @type {Pair[]} */
  const pairs = Array.from({ length: Number(flags.processes) }).flatMap((_, at) => {
    const args = [...process.argv.slice(1), '--child', at % 2 === 0 ? '0,1' : '1,0'];
    return JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }));
  });
  console.log('| records | ids | edit | baseline, µs | this build, µs | ratio |\n|--:|---|---|--:|--:|--:|');
  for (const [row, turns] of Map.groupBy(pairs, ({ row }) => row)) {
    const [before, now] = [turns.map(({ before }) => before), turns.map(({ now }) => now)].map(median);
    const ratio = median(turns.map(({ before, now }) => now / before));
    console.log(`| ${row} | ${before?.toFixed(0)} | ${now?.toFixed(0)} | ${ratio.toFixed(2)} |`);
  }
} else {
  const pairs = [];
  for await (const pair of measure(flags.child.split(',').map(Number))) pairs.push(pair);
  console.log(JSON.stringify(pairs));
}
