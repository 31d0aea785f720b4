/** Chooses the test files nearest to a change. Imports alone cannot: a whole node imports nearly everything. */
import { secondsOf } from './durations.js';

/** `src/a/b.ts` and `test/a/b.slow.test.ts` both give `['a', 'b']`. */
const placeOf = (path) => path.replace(/^(src|test)\/(extensions\/)?|\.[^/]*$/g, '').split('/');

/** 0 for a changed test or one named after the file, 1 for an importer, and then more for each folder between them. */
function distance({ path, reached }, changed) {
  const here = placeOf(path);
  const there = placeOf(changed);
  if (here[0] === there[0] && here.at(-1) === there.at(-1)) return 0;
  if (reached.includes(changed)) return 1;
  // These compare the manual with the sources.
  if (here[0] === 'repository') return changed.startsWith('src/') ? 3 : 2;
  const shared = there.findIndex((name, at) => name !== here[at]);
  if (shared === 0) return Infinity;
  return shared === -1 ? 2 : 1 + there.length - shared;
}

/**
 * @param files from `testFilesIn`
 * @param seconds the budget, in the unit of `secondsOf`. Files at distance 0 are chosen even beyond it
 * @returns the chosen files, and the related ones that did not fit, nearest first
 */
export function nearest(files, changes, seconds) {
  const related = files
    .map((file) => ({ ...file, distance: Math.min(...changes.map((changed) => distance(file, changed))) }))
    .filter((file) => file.distance < Infinity)
    .sort((a, b) => a.distance - b.distance || secondsOf(a) - secondsOf(b));
  const chosen = [];
  const leftOut = [];
  let spent = 0;
  for (const file of related) {
    const fits = file.distance === 0 || spent + secondsOf(file) <= seconds;
    if (fits) spent += secondsOf(file);
    (fits ? chosen : leftOut).push(file);
  }
  return { chosen, leftOut };
}
