/**
 * Orders the test files of a run: the longest first, or with `SHUFFLE=<seed>` in a pseudorandom order. Files share
 * modules (see runtime.js), so a shuffled run finds a file that depends on the one before it.
 */
import { createHash } from 'node:crypto';
import { relative } from 'node:path';
import process from 'node:process';
import Sequencer from '@jest/test-sequencer';

/** Until Jest has timed the files it goes by their size, and these are small for their duration. */
const LONGEST = /page\.test|[\\/]chaos[\\/]|mutants|readme|interop|kill/;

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
    const isLong = ({ path }) => LONGEST.test(path);
    return [...sorted.filter(isLong), ...sorted.filter((test) => !isLong(test))];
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
