/**
 * Orders the test files of a run: the longest first, or with `SHUFFLE=<seed>` in a pseudorandom order. Files share
 * modules (see runtime.js), so a shuffled run finds a file that depends on the one before it.
 */
import { createHash } from 'node:crypto';
import { relative, sep } from 'node:path';
import process from 'node:process';
import Sequencer from '@jest/test-sequencer';
import { secondsOf } from './durations.js';

/** Jest knows a duration only after a run in this checkout, and would go by the file's size. */
function durationMsOf({ duration, path, context: { config } }) {
  const file = { path: relative(config.rootDir, path).replaceAll(sep, '/'), tier: config.displayName?.name };
  return duration ?? secondsOf(file) * 1_000;
}

/** Sorts by a hash of seed and path, so any subset of the files keeps the order that it had in the whole run. */
function shuffled(tests, seed) {
  const rankOf = ({ path, context }) =>
    createHash('sha256')
      .update(`${seed} ${relative(context.config.rootDir, path)}`)
      .digest()
      .readUIntBE(0, 6);
  return tests.toSorted((a, b) => rankOf(a) - rankOf(b));
}

export default class extends Sequencer {
  sort(tests) {
    const sorted = super.sort(tests);
    const seed = process.env['SHUFFLE'];
    if (seed) return shuffled(sorted, seed);
    return sorted.toSorted((a, b) => durationMsOf(b) - durationMsOf(a));
  }

  /** All projects share one file of durations, so they write it once, together. */
  cacheResults(tests, results) {
    const context = tests[0]?.context;
    super.cacheResults(
      tests.map((test) => ({ ...test, context })),
      results,
    );
  }
}
