/** Estimates how long a test file takes, without a run on this machine. */
import { readFileSync } from 'node:fs';

const SECONDS_BY_TIER = { unit: 1, integration: 5, e2e: 15, browser: 60, postgres: 60, mutation: 200 };
const SECONDS_OTHERWISE = 20;
/** Long for their tier. */
const LONG = /^test\/(chaos|search)\/|page\.test|guides|interop|kill/;
const LONG_SECONDS = 100;

/** Lines of `.ci/times/files.tsv`. */
const recorded = new Map(
  readFileSync(new URL('durations.tsv', import.meta.url), 'utf8')
    .split('\n')
    .map((line) => line.split('\t'))
    .map(([seconds, , path]) => [path, Number(seconds)]),
);

/** @returns the seconds for which the file occupies one of four workers on two cores */
export function secondsOf({ path, tier }) {
  return recorded.get(path) ?? Math.max(SECONDS_BY_TIER[tier] ?? SECONDS_OTHERWISE, LONG.test(path) ? LONG_SECONDS : 0);
}
