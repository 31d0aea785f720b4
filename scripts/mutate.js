// `npm run mutate -- <file>:<line>[-<line>]... [test files]`: lets StrykerJS change these lines, and prints each change
// that the tests miss. Without test files, it takes the nearest ones of `npm test`.
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import process from 'node:process';
import { nearest } from '../test/support/nearest.js';
import { PHASES, testFilesIn } from '../test/support/tiers.js';

/** npm fetches them at the first use, so that `npm ci` does not. */
const PACKAGES = ['@stryker-mutator/core@9.6.1', '@stryker-mutator/jest-runner@9.6.1'];
const CONFIG = 'build/stryker.json';
/** Each mutant may run all chosen tests. */
const TEST_SECONDS = 6;

const isTest = (path) => path.endsWith('.test.ts');
const args = process.argv.slice(2);
const ranges = args.filter((arg) => !isTest(arg)).map((range) => range.replace(/:(\d+)$/, ':$1-$1'));
if (ranges.length === 0) {
  console.error('Name the lines to mutate: npm run mutate -- src/wrapper/core/held-rumors.ts:95-105');
  process.exit(2);
}

function nearestTests() {
  // A child process would not know which mutant is active.
  const files = testFilesIn(process.cwd()).filter((file) => PHASES.default(file) && !file.isRealTime);
  const sources = ranges.map((range) => range.split(':')[0]);
  return nearest(files, sources, TEST_SECONDS).chosen.map(({ path }) => path);
}

const tests = args.some(isTest) ? args.filter(isTest) : nearestTests();
if (tests.length === 0) throw new Error('No test is near these lines. Name test files after them.');
console.log(`Tests:\n  ${tests.join('\n  ')}`);

// Stryker switches mutants through its own environment, which the project's loader would outlive.
process.env.STOCK_LOADER = '1';
const { projects, globalSetup, testTimeout } = (await import('../jest.config.js')).default;
const testMatch = tests.map((path) => `<rootDir>/${path}`);
mkdirSync('build', { recursive: true });
writeFileSync(
  'build/stryker-jest.json',
  JSON.stringify({ ...projects[0], rootDir: '..', globalSetup, testTimeout, testMatch }),
);
const config = {
  mutate: ranges,
  testRunner: 'jest',
  testRunnerNodeArgs: ['--experimental-vm-modules', '--disable-warning=ExperimentalWarning'],
  jest: { configFile: 'build/stryker-jest.json', enableFindRelatedTests: false },
  ignorePatterns: ['/dist', '/build/*/'],
  tempDirName: 'build/stryker',
  // Jest checks no types, so Stryker need not rewrite sources or a tsconfig.
  disableTypeChecks: false,
  tsconfigFile: 'none',
  // On a busy machine, the default would count a slow test as a kill.
  timeoutMS: 60_000,
  reporters: ['clear-text'],
  clearTextReporter: { reportTests: false, logTests: false },
};
writeFileSync(CONFIG, JSON.stringify(config));
const exec = ['exec', '--yes', ...PACKAGES.map((name) => `--package=${name}`), '--', 'stryker', 'run', CONFIG];
process.exitCode = spawnSync(process.execPath, [process.env.npm_execpath, ...exec], { stdio: 'inherit' }).status ?? 1;
