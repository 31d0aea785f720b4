// `npm run check:change -- [--since main] [--minutes 7] [--list] [files]`: the static checks, and then for about that
// many minutes the tests of all tiers that are nearest to the changed files.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { nearest } from '../test/support/nearest.js';
import { testFilesIn, tiersOf } from '../test/support/tiers.js';

/** The estimates of durations assume two workers on each core. */
const WORKERS = 2 * availableParallelism();

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    since: { type: 'string', default: 'main' },
    minutes: { type: 'string', default: '7' },
    list: { type: 'boolean' },
  },
});

const git = (...args) => execFileSync('git', args, { encoding: 'utf8' }).split('\0').filter(Boolean);
const passes = (...args) =>
  spawnSync(process.execPath, [process.env.npm_execpath, 'run', ...args], { stdio: 'inherit' }).status === 0;
const listOf = (files) => files.map(({ path }) => `\n  ${path}`).join('') || ' none';

function changedFiles() {
  if (positionals.length > 0) return positionals;
  const untracked = git('ls-files', '-z', '--others', '--exclude-standard');
  return [...git('diff', '-z', '--name-only', '--merge-base', values.since), ...untracked];
}

const changes = changedFiles();
if (changes.length === 0) {
  console.error(`Nothing has changed since ${values.since}. Name files, or another commit with --since.`);
  process.exit(2);
}
if (!(Number(values.minutes) >= 0)) throw new RangeError(`Expected --minutes to be a number, got ${values.minutes}.`);
const files = testFilesIn(process.cwd());
const { chosen, leftOut } = nearest(files, changes, values.minutes * 60 * WORKERS);
const paths = chosen.map(({ path }) => path);

const failed = [];
if (values.list) console.log(`Chosen:${listOf(chosen)}`);
else {
  if (!passes('check', '--', ...changes.filter(existsSync))) failed.push('static checks');
  if (paths.length > 0 && !passes('test', '--', '--runTestsByPath', ...paths)) failed.push('tests');
}

const counts = Object.entries(tiersOf(files.filter(({ path }) => !paths.includes(path))));
console.log(`\nRelated to the change, but left out for lack of time:${listOf(leftOut)}`);
console.log(`Chose ${paths.length} of ${files.length} test files.`);
console.log(`Left out, by tier: ${counts.map(([tier, { length }]) => `${tier} ${length}`).join(', ')}.`);
console.log('Also left to .ci/run: format and lint of unchanged files, the package and TypeDoc.');
if (failed.length > 0) {
  console.error(`FAILED: ${failed.join(' and ')}`);
  process.exitCode = 1;
}
