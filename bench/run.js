/** Runs a script, or measures a scenario and prints its tables: npm run bench -- <name> [options] */
import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import process, { argv, exit } from 'node:process';
import { BASELINE_VARIABLE } from './lib/baseline.js';
import { DURABILITY_VARIABLE } from './lib/durability.js';
import { prepare } from './lib/prepare.js';
import { scripts } from './lib/scripts.js';
import { runMetered } from './lib/syncs.js';

prepare();
const syncsAt = argv.indexOf('--syncs');
if (syncsAt >= 0) exit(runMetered(argv[syncsAt + 1] ?? '', argv.toSpliced(syncsAt, 2).slice(1)));
const script = scripts.get(argv[2] ?? '');
if (script !== undefined) {
  // In a process of its own, since scripts read their arguments and fork themselves.
  const { status } = spawnSync(process.execPath, [script, ...argv.slice(3)], { stdio: 'inherit' });
  exit(status ?? 1);
}

// These need the packages and the build.
const { scenarios } = await import('./scenarios/index.js');
const { MAX_FOREIGN_SHARE } = await import('./lib/machine.js');
const { parseOptions, USAGE } = await import('./lib/options.js');
const { section, setups } = await import('./lib/section.js');
const { writeHeadline } = await import('./lib/headline.js');

/** Exit codes. */
const USAGE_ERROR = 2;
const DISTURBED = 3;
const INCOMPLETE = 4;
/** For all rows of the headline. */
const MAX_MINUTES = 120;

const say = (/** @type {string} */ line) => console.error(line);

/** @returns {ReturnType<typeof parseOptions>} */
function options() {
  try {
    const parsed = parseOptions(argv.slice(2));
    if (parsed.scenario === 'headline' && parsed.baseline !== undefined)
      throw new RangeError('"headline" takes no --baseline. Give it to a single scenario.');
    if (parsed.scenario === 'headline' || scenarios.has(parsed.scenario)) return parsed;
    say(`Scripts: ${[...scripts.keys()].join(', ')}. The header of each file has its options.\n`);
    say(`Scenarios: ${[...scenarios.keys()].join(', ')}. "headline" writes the first part of BENCHMARKS.md.\n`);
  } catch (error) {
    say(`${error instanceof Error ? error.message : error}\n`);
  }
  say(USAGE);
  return exit(USAGE_ERROR);
}

const given = options();
if (given.baseline !== undefined) process.env[BASELINE_VARIABLE] = resolve(given.baseline);
if (given.durability !== undefined) process.env[DURABILITY_VARIABLE] = given.durability;
if (given.scenario === 'headline') {
  const beganMs = performance.now();
  setTimeout(() => {
    say(`Stopped after ${MAX_MINUTES} minutes. BENCHMARKS.md is unchanged.`);
    exit(INCOMPLETE);
  }, MAX_MINUTES * 60_000);
  const isComplete = await writeHeadline(say);
  say(`Everything took ${((performance.now() - beganMs) / 60_000).toFixed(1)} minutes`);
  exit(isComplete ? 0 : INCOMPLETE);
} else {
  const { text, lines, systems, disturbed, incomplete } = await section(given, say);
  console.log(`${text}\n`);
  if (disturbed) {
    console.log(
      `Disturbed: other processes used more than ${MAX_FOREIGN_SHARE * 100} % of the machine. Do not quote these figures.\n`,
    );
    if (!given.tolerateLoad) process.exitCode = DISTURBED;
  }
  if (incomplete) {
    console.log('Incomplete: not everything was delivered, or a repetition failed.\n');
    process.exitCode = INCOMPLETE;
  }
  console.log(await setups(systems));
  if (given.json) for (const line of lines) console.log(JSON.stringify(line));
  // Nodes of a measurement that took too long still run.
  if (incomplete) exit();
}
