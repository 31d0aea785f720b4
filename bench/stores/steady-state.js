/**
 * Measures `state` among five friends at ten changes a second on 3,000 items, beside hypercore:
 *
 *     npm run bench -- steady-state [--baseline <a built checkout>] [--rounds 3] [--seconds 10] [--profile <dir>]
 *       [--shape lines | cards | records] [--without-hypercore]
 *
 * This is the column "steady" of the scenario `app`, whose own `--baseline` measures only `app.call`.
 */
import { resolve } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { SHAPE_VARIABLE } from '../apps/hearsay/store.js';
import { BASELINE_VARIABLE } from '../lib/baseline.js';
import { inChatProcess } from '../lib/chat-process.js';
import { median, spread } from '../lib/statistics.js';

const { values: flags } = parseArgs({
  options: {
    baseline: { type: 'string' },
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '10' },
    profile: { type: 'string' },
    shape: { type: 'string', default: 'lines' },
    'without-hypercore': { type: 'boolean' },
  },
});
if (flags.baseline !== undefined) process.env[BASELINE_VARIABLE] = resolve(flags.baseline);
process.env[SHAPE_VARIABLE] = flags.shape;
const others = [flags['without-hypercore'] !== true && 'hypercore', flags.baseline !== undefined && 'baseline-state'];
const systems = ['hearsay-state', ...others.filter((system) => system !== false)];
const yardstick = systems[1] ?? 'hearsay-state';
const count = 10 * Number(flags.seconds);

/** @param {string} system */
function msPerChange(system) {
  return inChatProcess(async (group) => {
    await group.ask('start', { system: `apps/${system}`, members: 5 });
    await group.ask('busy', { count: 3_000, window: 256 });
    return (await group.ask('pace', { count, everyMs: 100, isSteady: true })).cpuMs / count;
  }, flags.profile);
}

/** @type {Map<string, number[]>} */
const results = new Map(systems.map((system) => [system, []]));
for (let round = 0; round < Number(flags.rounds); round += 1)
  for (const [system, runs] of results) runs.push(await msPerChange(system));
console.log(`| system | CPU ms per change | beside ${yardstick} |\n|---|--:|--:|`);
for (const [system, runs] of results)
  console.log(
    `| ${system} | ${spread(runs, 1)} | ${(median(runs) / median(results.get(yardstick) ?? [])).toFixed(2)} |`,
  );
