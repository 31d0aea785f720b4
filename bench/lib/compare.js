/** Measures all systems under one setting. They take turns, so that disturbances of the machine affect them equally. */
import { LoadWatch, MAX_FOREIGN_SHARE } from './machine.js';
import { median } from './statistics.js';
import { countSyncs } from './syncs.js';

/** @import { Column, Fixture, Options, Sample, Scenario, Setting } from './types.d.mts' */

const REPETITIONS = 5;
/** For each repetition, if other load disturbs it. */
const MAX_TRIES = 3;
/** How long a measurement may take besides its `seconds` (our choice: a quiet machine needs a third of it). */
const PATIENCE_SECONDS = 180;

/**
 * @typedef {object} Result the result of one system under one setting
 * @property {string} system
 * @property {Record<string, unknown>} settings
 * @property {number} repetitions
 * @property {number} disturbed repetitions that other load disturbed in every try
 * @property {readonly string[]} [failures] the errors of failed repetitions, which do not count
 */

/** @typedef {Result & Record<string, unknown>} Measured */
/** @typedef {Record<string, { sample: Sample, foreignShare: number }>} Turn one repetition, by system */

/**
 * @param {Scenario} scenario
 * @param {Setting} setting
 * @param {Options} options
 * @param {(line: string) => void} say
 * @returns {Promise<{ results: Measured[], ratios: Record<string, number>, turns: Turn[] }>}
 */
export async function compare(scenario, setting, options, say) {
  /** @type {Map<string, Promise<Fixture | undefined>>} */
  const fixtures = new Map();
  const seconds = PATIENCE_SECONDS + (options.seconds ?? 0);
  const fixtureOf = (/** @type {string} */ system) => {
    if (!fixtures.has(system) && scenario.prepare !== undefined)
      fixtures.set(system, within(seconds, scenario.prepare(system, setting, options)));
    return fixtures.get(system);
  };
  try {
    return await inTurns(scenario, setting, options, say, fixtureOf);
  } finally {
    // A fixture that failed is among the failures of its system.
    await Promise.allSettled([...fixtures.values()].map(async (fixture) => (await fixture)?.end()));
  }
}

/**
 * @param {Scenario} scenario
 * @param {Setting} setting
 * @param {Options} options
 * @param {(line: string) => void} say
 * @param {(system: string) => Promise<Fixture | undefined> | undefined} fixtureOf
 */
async function inTurns(scenario, setting, options, say, fixtureOf) {
  const systems = scenario.systems.filter(
    (system) => system === 'hearsay' || options.systems === undefined || options.systems.includes(system),
  );
  if (options.baseline !== undefined && (scenario.hasBaseline ?? scenario.systems.length > 1)) systems.push('baseline');
  /** @type {Map<string, { samples: Sample[], disturbed: number, failures: string[] }>} */
  const taken = new Map(systems.map((system) => [system, { samples: [], disturbed: 0, failures: [] }]));
  /** @type {Turn[]} */
  const turns = [];
  for (let turn = 0; turn < (options.repetitions ?? REPETITIONS); turn += 1) {
    /** @type {Turn} */
    const measured = {};
    turns.push(measured);
    for (const [system, into] of taken) {
      say(`${scenario.name} ${describe(setting)} · repetition ${turn + 1} · ${system}`);
      try {
        const seconds = PATIENCE_SECONDS + (options.seconds ?? Number(setting['seconds'] ?? 0));
        const fixture = await fixtureOf(system);
        const measure = () => within(seconds, scenario.measure(system, setting, options, fixture));
        const syncsEach = countSyncs();
        const { sample, foreignShare } = await undisturbed(measure, options, say);
        if (syncsEach(1) !== undefined) say(`  ${syncsEach(1)} syncs`);
        if (sample === undefined) {
          taken.delete(system);
          continue;
        }
        into.samples.push(sample);
        measured[system] = { sample, foreignShare };
        if (foreignShare > MAX_FOREIGN_SHARE) into.disturbed += 1;
      } catch (error) {
        into.failures.push(String(error instanceof Error ? error.message : error));
        say(`  failed: ${into.failures.at(-1)}`);
      }
    }
  }
  const results = [...taken].map(([system, { samples, disturbed, failures }]) => ({
    system,
    settings: { ...setting, seed: options.seed },
    repetitions: samples.length,
    disturbed,
    ...(failures.length > 0 && { failures }),
    ...figures(scenario.columns, samples),
  }));
  return { results, ratios: ratios(scenario, taken), turns };
}

/** @param {Setting} setting */
export function describe(setting) {
  return Object.entries(setting)
    .map(([name, value]) => `${name} ${value}`)
    .join(', ');
}

/**
 * @template T
 * @param {number} seconds
 * @param {Promise<T>} measured
 * @returns {Promise<T>}
 */
function within(seconds, measured) {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`It took longer than ${seconds} s.`)), seconds * 1000);
    measured.finally(() => clearTimeout(timer)).then(resolve, reject);
  });
}

/**
 * @param {() => Promise<Sample | undefined>} measure
 * @param {Options} options
 * @param {(line: string) => void} say
 */
async function undisturbed(measure, options, say) {
  for (let attempt = 1; ; attempt += 1) {
    const watch = new LoadWatch();
    const sample = await measure();
    const foreign = watch.foreignShare() ?? 0;
    const disturbed = foreign > MAX_FOREIGN_SHARE;
    if (disturbed) say(`  disturbed: others used ${(foreign * 100).toFixed(1)} % of the machine`);
    if (!disturbed || options.tolerateLoad || attempt === MAX_TRIES) return { sample, foreignShare: foreign };
  }
}

/**
 * @param {readonly Column[]} columns
 * @param {readonly Sample[]} samples
 * @returns {Record<string, unknown>} a dot in a column's name nests: `latencyMs.p50` has a median, and
 *   `latencyMs.p50Spread` its range
 */
function figures(columns, samples) {
  /** @type {Record<string, unknown>} */
  const all = {};
  for (const { name, spread, least } of columns) {
    const values = valuesOf(samples, name);
    if (values.length === 0) continue;
    const [middle, min, max] = [median(values), Math.min(...values), Math.max(...values)];
    const [outer = name, inner] = name.split('.');
    if (inner === undefined)
      all[outer] = spread === true ? { median: middle, min, max } : least === true ? min : middle;
    else
      all[outer] = { .../** @type {object} */ (all[outer] ?? {}), [inner]: middle, [`${inner}Spread`]: { min, max } };
  }
  return all;
}

/**
 * The median of hearsay divided by that of each other system.
 * @param {Scenario} scenario
 * @param {ReadonlyMap<string, { samples: readonly Sample[] }>} taken
 */
function ratios(scenario, taken) {
  const headline = (/** @type {string} */ system) =>
    median(valuesOf(taken.get(system)?.samples ?? [], scenario.headline));
  const ours = headline('hearsay');
  const entries = [...taken.keys()]
    .filter((system) => system !== 'hearsay')
    .map((system) => /** @type {const} */ ([system, ours / headline(system)]));
  return Object.fromEntries(entries.filter(([, ratio]) => Number.isFinite(ratio)));
}

/**
 * @param {readonly Sample[]} samples
 * @param {string} name
 */
function valuesOf(samples, name) {
  return samples.map((sample) => sample[name]).filter((value) => value !== undefined);
}
