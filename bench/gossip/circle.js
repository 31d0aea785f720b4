/**
 * The costs of a circle of friends with outboxes, on the production code in simulated time:
 *
 *     npm run bench -- circle [edits] [open] [day] [idle] [--baseline <a built checkout>] [--turns 1]
 *       [--graph <pairs of ids>] [--absent 15,150,900] [--profile <dir>]
 *
 * edits  A user with 150 friends forwards their edits at a visit.
 * open   That user's app stays open, and forwards a post or an edit every three minutes.
 * day    32 people of `--graph` make four visits a day on average, and edit one item each.
 * idle   An app stays open for an hour, while all friends are absent.
 *
 * CPU times include the relay's.
 */
import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { cell, chosen, printHead, printRow } from '../lib/store-runs.js';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    baseline: { type: 'string' },
    turns: { type: 'string', default: '1' },
    graph: { type: 'string' },
    absent: { type: 'string', default: '15,150,900' },
    profile: { type: 'string' },
  },
});
/** The numbers of friends. Those of `day` come from its graph. */
const SIZES = { edits: [150], open: [150], day: [0], idle: flags.absent.split(',').map(Number) };

/** @param {object} setup @returns {Record<string, number>} */
function measure(setup) {
  const program = resolve(import.meta.dirname, '../lib/circle-scenes.js');
  const given = JSON.stringify({ ...setup, graph: flags.graph });
  return JSON.parse(execFileSync(process.execPath, ['--expose-gc', program, given], { encoding: 'utf8' }));
}

/** @param {string} scene @param {number} friends */
function report(scene, friends) {
  const profile = flags.profile && resolve(flags.profile, `${scene}-${friends}.cpuprofile`);
  const turns = Array.from({ length: Number(flags.turns) }, () => ({
    own: measure({ scene, friends, profile, checkout: resolve(import.meta.dirname, '../..') }),
    baseline: flags.baseline === undefined ? {} : measure({ scene, friends, checkout: resolve(flags.baseline) }),
  }));
  for (const figure of Object.keys(turns[0]?.own ?? {})) {
    const own = turns.map((turn) => turn.own[figure] ?? NaN);
    const baseline = turns.map((turn) => turn.baseline[figure] ?? NaN);
    printRow([figure, ...[own, baseline, own.map((value, at) => value / (baseline[at] ?? NaN))].map(cell)]);
  }
}

const scenes = chosen('scenes', positionals.join() || undefined, SIZES);
printHead(['measure', 'this build', 'baseline', 'ratio']);
for (const scene of scenes) for (const friends of SIZES[scene]) report(scene, friends);
