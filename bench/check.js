/**
 * Runs every scenario and every system for a short time, and checks that all messages arrive and all figures exist: npm
 * run check:bench
 */
import process from 'node:process';
import { prepare } from './lib/prepare.js';

prepare();
const { scenarios } = await import('./scenarios/index.js');
const { compare } = await import('./lib/compare.js');
const { faultsOf } = await import('./lib/faults.js');
const { parseOptions } = await import('./lib/options.js');
const { table } = await import('./lib/table.js');

/** Scenarios mostly wait. With all of them at once, a busy machine exceeds the time limit of a measurement. */
const LANES = 6;

/** Covers every system at least once. */
const SHORT = {
  throughput: ['--nodes', '10', '--bytes', '256', '--processes', '2', '--seconds', '0.3'],
  latency: ['--nodes', '10', '--seconds', '0.5', '--systems', 'ws'],
  request: ['--messages', '20'],
  publish: ['--seconds', '0.2'],
  'low-rate': ['--nodes', '6', '--seconds', '0.3', '--systems', 'ws'],
  idle: ['--nodes', '12', '--seconds', '0.2', '--systems', 'ws'],
  join: ['--nodes', '10', '--messages', '1', '--systems', 'gossipsub-unsigned,ws'],
  burst: ['--nodes', '10', '--messages', '100', '--systems', 'gossipsub-unsigned,ws'],
  startup: ['--systems', 'ws'],
  link: ['--bytes', '16384', '--seconds', '0.3', '--systems', 'ws-sealed-batched,tcp'],
  store: ['--ids', '10000', '--messages', '2000'],
  topics: ['--nodes', '4', '--topics', '5', '--seconds', '0.3'],
  soak: ['--seconds', '3'],
  absence: ['--nodes', '2', '--messages', '10'],
  devices: ['--topics', '2', '--messages', '20', '--seconds', '0.3'],
  restore: ['--topics', '2', '--messages', '20'],
  groups: ['--topics', '2', '--messages', '500', '--seconds', '0.3'],
  chat: ['--nodes', '3', '--messages', '20', '--seconds', '0.3'],
  lone: ['--nodes', '3', '--seconds', '0.3', '--systems', 'hypercore'],
  app: ['--nodes', '3', '--messages', '20', '--seconds', '0.3'],
  'long-log': ['--messages', '200'],
  'app-tab': ['--messages', '200'],
  newcomer: ['--messages', '200'],
  tab: ['--messages', '200'],
  'cold-start': ['--topics', '2', '--messages', '300'],
};

/** @param {keyof typeof SHORT} name */
async function check(name) {
  const scenario = /** @type {import('./lib/types.d.mts').Scenario} */ (scenarios.get(name));
  const options = parseOptions([name, '--repetitions', '1', '--tolerate-load', ...SHORT[name]]);
  for (const setting of scenario.settings(options)) {
    const { results, ratios } = await compare(scenario, setting, options, () => undefined);
    console.log(`\n${name}\n${table(scenario.columns, results, ratios, scenario.headline)}`);
    faults.push(...faultsOf(scenario, results));
  }
}

/** @type {string[]} */
const faults = [];
const began = performance.now();
const names = /** @type {(keyof typeof SHORT)[]} */ ([...scenarios.keys()]);
const waiting = names.filter((name) => !name.endsWith('tab')).values();
const lane = async () => {
  for (const name of waiting) await check(name);
};
await Promise.all(Array.from({ length: LANES }, lane));
// Alone, because each finds the browser as the one new child of this process.
await check('tab');
await check('app-tab');
for (const fault of faults) console.error(`\n${fault}`);
console.log(
  `\n${faults.length === 0 ? 'Every scenario delivered everything' : 'The check failed'}, in ${((performance.now() - began) / 1000).toFixed(0)} s.`,
);
process.exitCode = faults.length === 0 ? 0 : 1;
