/** Turns the repetitions of a comparison into ratios with their spread, and prints them as a table. */
import { median } from './statistics.js';

/** @import { Turn } from './compare.js' */
/** @typedef {Record<'work' | 'api' | 'column' | 'unit', string> & { system?: string }} Figure a scenario's column */
/** @typedef {{ median: number, min: number, max: number }} Spread */
/** @typedef {ReturnType<typeof ratiosOf>} Ratios */

/**
 * Divides within each turn, so that a slow minute of the machine affects both sides of a ratio.
 * @param {Figure} figure
 * @param {string} peer
 * @param {readonly Turn[]} turns
 * @throws RangeError if a turn lacks the figure of hearsay or of the peer
 */
export function ratiosOf(figure, peer, turns) {
  const valueOf = (/** @type {Turn} */ turn, /** @type {string} */ system) => {
    const value = turn[system]?.sample[figure.column] ?? NaN;
    if (!(value > 0 && value < Infinity)) throw new RangeError(`${system} has no ${figure.column} in one repetition.`);
    return value;
  };
  const { system: ours = 'hearsay' } = figure;
  return {
    ...figure,
    peer,
    ours: spreadOf(turns.map((turn) => valueOf(turn, ours))),
    theirs: spreadOf(turns.map((turn) => valueOf(turn, peer))),
    ratio: spreadOf(turns.map((turn) => valueOf(turn, ours) / valueOf(turn, peer))),
    foreignShare: median(turns.flatMap((turn) => Object.values(turn).map(({ foreignShare }) => foreignShare))),
  };
}

/** @param {readonly Ratios[]} rows */
export function ratioTable(rows) {
  const lines = [
    ['work', 'API', 'unit', 'peer', "hearsay's cost", "peer's cost", 'ratio', 'other load'],
    ['---', '---', '---', '---', '--:', '--:', '--:', '--:'],
    ...rows.map(({ work, api, unit, peer, ours, theirs, ratio, foreignShare }, at) => [
      // A further peer is compared with the same measurement.
      ...(rows[at - 1]?.work === work && rows[at - 1]?.api === api
        ? ['', '', '', peer, '']
        : [work, `\`${api}\``, unit, peer, text(ours, ours.median < 100 ? 1 : 0)]),
      text(theirs, theirs.median < 100 ? 1 : 0),
      `**${ratio.median.toFixed(2)}** (${ratio.min.toFixed(2)}–${ratio.max.toFixed(2)})`,
      `${(100 * foreignShare).toFixed(0)} %`,
    ]),
  ];
  return lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

/** @param {readonly number[]} values @returns {Spread} */
function spreadOf(values) {
  return { median: median(values), min: Math.min(...values), max: Math.max(...values) };
}

/** @param {Spread} spread @param {number} digits */
function text(spread, digits) {
  const [middle, min, max] = [spread.median, spread.min, spread.max].map((value) =>
    value.toLocaleString('en', { minimumFractionDigits: digits, maximumFractionDigits: digits }),
  );
  return `${middle} (${min}–${max})`;
}
