/**
 * The days until lone typing fills a page's log, and the characters that a crash takes:
 *
 *     npm run bench -- lone-typing [--baseline <a built checkout>] [--days 7] [--trace <file>]
 *
 * `--trace` plays a sequential trace of github.com/josephg/editing-traces, as `.json.gz`, in place of generated keys.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { importBuild } from '../lib/baseline.js';
import { NAME, notebookOf } from '../lib/notebook.js';
import { keysOf, KEYS_A_DAY, KEY_GAP_MS, pressed, SteppedClock } from '../lib/typist.js';

/** @typedef {{ note: string, gapMs: number, change: (body: string) => string }} Edit */

const { values: flags } = parseArgs({
  options: {
    baseline: { type: 'string' },
    days: { type: 'string', default: '7' },
    trace: { type: 'string' },
    'crash-in': { type: 'string' },
  },
});
const PAGE_LOG_BYTES = 96 * 2 ** 20;
/** A longer pause changes nothing, and only makes the node's timers run. */
const MAX_PAUSE_MS = 61_000;
const SENTENCE = 'Buy oats, ring the plumber, and water the ferns.';

/**
 * @param {string | undefined} build @param {string} dir
 * @param {{ intervalMs?: number }} rules @param {SteppedClock} [clock]
 */
async function open(build, dir, rules, clock) {
  /** @type {typeof import('hearsay')} */
  const hearsay = await importBuild(build);
  const node = await hearsay.createNode({ dir, listen: false, direct: false, ...(clock && { clock }) });
  const notebook = notebookOf(hearsay, rules);
  return { ...notebook, node, app: await node.run(NAME, notebook.agent, { in: await node.group(NAME) }) };
}

/** @returns {Edit[]} */
function generated() {
  return Array.from({ length: Number(flags.days) }, (_, day) => day + 1).flatMap((day) =>
    keysOf(day).map((key) => ({ note: `day ${day}`, gapMs: KEY_GAP_MS, change: (body) => pressed(body, key) })),
  );
}

/** @param {string} file @returns {Edit[]} */
function traced(file) {
  /** @type {{ txns: { time: string, patches: [at: number, cut: number, text: string][] }[] }} */
  const { txns } = JSON.parse(gunzipSync(readFileSync(file)).toString());
  return txns.map(({ time, patches }, n) => ({
    note: 'trace',
    gapMs: Math.min(MAX_PAUSE_MS, Math.max(1, Date.parse(time) - Date.parse(txns[n - 1]?.time ?? time))),
    change: (body) => patches.reduce((now, [at, cut, text]) => now.slice(0, at) + text + now.slice(at + cut), body),
  }));
}

/** @param {string | undefined} build @param {string} dir @param {readonly Edit[]} edits */
async function daysUntilFull(build, dir, edits) {
  const clock = new SteppedClock();
  const { node, app, write } = await open(build, dir, {}, clock);
  for (const { note, gapMs, change } of edits) {
    await clock.pass(gapMs);
    write(note, change);
  }
  await app.saved();
  const { usedBytes } = app.storage;
  await node.close();
  return Math.round(((PAGE_LOG_BYTES / usedBytes) * edits.length) / KEYS_A_DAY);
}

/** @param {string | undefined} build @param {string} dir */
async function typeAndCrash(build, dir) {
  const { app, write } = await open(build, dir, { intervalMs: 30_000 });
  write('list', () => '');
  await app.saved();
  for (const key of SENTENCE)
    await sleep(
      20,
      write('list', (body) => body + key),
    );
  await sleep(1_500);
  process.kill(process.pid, 'SIGKILL');
}

/** @param {string | undefined} build @param {string} dir */
async function lostInCrash(build, dir) {
  await once(
    fork(fileURLToPath(import.meta.url), ['--crash-in', dir, ...(build ? ['--baseline', build] : [])]),
    'exit',
  );
  const { node, state } = await open(build, dir, {});
  await node.close();
  return SENTENCE.length - state.get().cards[0].body.length;
}

const baseline = flags.baseline && resolve(flags.baseline);
if (flags['crash-in'] !== undefined) await typeAndCrash(baseline, flags['crash-in']);
const home = mkdtempSync(join(tmpdir(), 'hearsay-bench-'));
const newDir = () => mkdtempSync(join(home, 'node-'));
const edits = flags.trace === undefined ? generated() : traced(flags.trace);
console.log(`| build | days until a page's log is full | characters lost, of ${SENTENCE.length} |\n|---|--:|--:|`);
for (const build of [undefined, ...(baseline ? [baseline] : [])]) {
  const figures = [await daysUntilFull(build, newDir(), edits), await lostInCrash(build, newDir())];
  console.log(`| ${build === undefined ? 'this build' : 'baseline'} | ${figures.join(' | ')} |`);
}
rmSync(home, { recursive: true });
