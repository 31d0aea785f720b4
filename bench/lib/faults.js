/** What is wrong with the results of a scenario that ran for a short time: npm run check:bench */
import { at } from './table.js';

/** @import { Measured } from './compare.js' */
/** @import { Scenario } from './types.d.mts' */

/** This scenario measures losses. Only hearsay has to deliver everything. */
const LOSSY = 'burst';

/**
 * @param {Pick<Scenario, 'name' | 'columns'>} scenario
 * @param {readonly Measured[]} results
 * @returns {readonly string[]}
 */
export function faultsOf({ name, columns }, results) {
  const lossless = results.filter(({ system }) => name !== LOSSY || system === 'hearsay');
  const ours = results.find(({ system }) => system === 'hearsay');
  return [
    ...results.flatMap(({ system, failures = [] }) => failures.map((failure) => `${system}: ${failure}`)),
    ...lossless.flatMap(({ system, deliveredShare = 1 }) =>
      deliveredShare === 1 ? [] : [`${system} delivered only ${deliveredShare} of all messages.`],
    ),
    // Syncs are counted only with `--syncs`.
    ...columns.flatMap((column) =>
      column.name === 'syncs' || Number.isFinite(figure(ours, column.name)) ? [] : [`hearsay has no ${column.name}.`],
    ),
    ...(name === LOSSY && ours?.['linksShare'] !== 1 ? ['hearsay lost links.'] : []),
  ].map((fault) => `${name}: ${fault}`);
}

/**
 * Also of one that is shown with its range.
 * @param {Measured | undefined} result
 * @param {string} name
 */
function figure(result = /** @type {Measured} */ ({}), name) {
  const found = /** @type {number | { median: number } | undefined} */ (at(result, name));
  return typeof found === 'object' ? found.median : found;
}
