// Breaks nodes in every way that this project knows, for as long as you say, prints the results, and writes
// test/chaos/README.md:
//   npm run holds -- --minutes 60 [--seed 7] [--only kill] [--page test/chaos/README.md]
// It fails if something did not hold, and prints the command that does it again. `cases.js` has what happens.
import { execFile, execSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { resolve } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { cases } from './cases.js';
import { pageOf, reportOf } from './page.js';

/** A run that hangs is a fault, too. */
const TIMEOUT_MS = 15 * 60_000;
const root = fileURLToPath(new URL('../..', import.meta.url));
const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '10' },
    seed: { type: 'string', default: String(Date.now() % 1_000_000) },
    only: { type: 'string' },
    page: { type: 'string', default: 'test/chaos/README.md' },
  },
});
const [minutes, first] = [Number(values.minutes), Number(values.seed)];
const chosen = cases.filter(({ name }) => values.only === undefined || values.only === name);
if (!(minutes > 0) || !Number.isSafeInteger(first) || first < 0 || chosen.length === 0) {
  console.error(`Usage: npm run holds -- --minutes 10 --seed 7 --only ${cases.map(({ name }) => name).join('|')}`);
  process.exit(2);
}

/** @returns what the command printed, also if it failed */
function outputOf(args, env) {
  return new Promise((done) => {
    const options = { cwd: root, env: { ...process.env, ...env }, timeout: TIMEOUT_MS, maxBuffer: 2 ** 28 };
    execFile(process.execPath, args, options, (error, stdout, stderr) =>
      done({ stdout, problem: error?.killed ? `It did not end within ${TIMEOUT_MS / 60_000} minutes.` : stderr }),
    );
  });
}

async function run(one, seed) {
  const args = one.command(seed);
  // Some do the same each time.
  const hasSeed = one.env !== undefined || args.join() !== one.command(seed + 1).join();
  const repeat = `npm run holds -- --only ${one.name} --seed ${seed}`;
  const { stdout, problem } = await outputOf(args, { HEARSAY_IS_BUILT: '1', ...one.env?.(seed) });
  let found;
  try {
    const verdict = JSON.parse(stdout.slice(stdout.indexOf('{')));
    const skipped = one.skipped?.(verdict);
    found = { skipped, faults: one.faults(verdict), figures: one.figures?.(verdict) ?? {} };
    found.checkers = one.checkers?.(verdict);
  } catch (error) {
    found = { faults: [`no verdict: ${problem.trim().slice(-1_000) || error}`], figures: {} };
  }
  return { ...found, repeat, ...(hasSeed && { seed }) };
}

execSync('npm run --silent build', { cwd: root, stdio: ['ignore', 'ignore', 'inherit'] });
execSync('npx tsc -p config/tsconfig.chaos.json', { cwd: root, stdio: ['ignore', 'ignore', 'inherit'] });
const beganMs = Date.now();
const isOver = () => Date.now() - beganMs >= minutes * 60_000;
const results = new Map();
for (let seed = first; !isOver(); seed += 1)
  for (const one of chosen) {
    if (isOver()) break;
    const result = await run(one, seed);
    results.set(one, [...(results.get(one) ?? []), result]);
    const { faults, skipped, repeat } = result;
    const seconds = Math.round((Date.now() - beganMs) / 1000);
    console.error(`${seconds} s  ${one.name}: ${skipped ?? (faults.length === 0 ? 'holds' : 'DOES NOT HOLD')}`);
    for (const fault of faults) console.error(`  ${fault}\n  ${repeat}`);
  }

const machine = `${cpus().length} cores with Node ${process.versions.node.split('.')[0]}`;
const left = chosen.filter((one) => !results.has(one));
console.log(reportOf(results, { minutes: Math.round((Date.now() - beganMs) / 60_000), machine, left }));
// Only a run of the simulator names its checkers.
const { checkers } = [...results.values()].flat().find((result) => result.checkers !== undefined) ?? {};
if (checkers !== undefined) writeFileSync(resolve(root, values.page), pageOf(cases, checkers));
process.exitCode = [...results.values()].flat().some(({ faults }) => faults.length > 0) ? 1 : 0;
