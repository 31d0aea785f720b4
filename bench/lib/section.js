/** Runs one scenario, and writes its results as Markdown. */
import { scenarios } from '../scenarios/index.js';
import { compare, describe } from './compare.js';
import { machine, versionOf } from './machine.js';
import { table } from './table.js';

/** @import { Measured, Turn } from './compare.js' */
/** @import { Chat, Options, Setting, System } from './types.d.mts' */

/**
 * @param {Options} options
 * @param {(line: string) => void} say
 */
export async function section(options, say) {
  const scenario = scenarios.get(options.scenario);
  if (scenario === undefined) throw new RangeError(`There is no scenario "${options.scenario}".`);
  const { name, about, columns, headline, folder = 'systems' } = scenario;
  const tables = [`## ${name}`, about];
  /**
   * @type {{ scenario: string, setting: Setting, machine: ReturnType<typeof machine>, results: Measured[], ratios:
   *   Record<string, number>, turns: Turn[] }[]}
   */
  const lines = [];
  const beganMs = performance.now();
  for (const setting of scenario.settings(options)) {
    const { results, ratios, turns } = await compare(scenario, setting, options, say);
    const settings = describe(setting);
    tables.push(...(settings === '' ? [] : [`**${settings}**`]), table(columns, results, ratios, headline));
    lines.push({ scenario: name, setting, machine: machine(), results, ratios, turns });
  }
  say(`${name} took ${((performance.now() - beganMs) / 1000).toFixed(0)} s`);
  const results = lines.flatMap((line) => line.results);
  return {
    text: tables.join('\n\n'),
    lines,
    systems: new Set(folder === 'none' ? [] : results.map(({ system }) => `${folder}/${system}`)),
    disturbed: results.some(({ disturbed }) => disturbed > 0),
    // The burst measures what is lost.
    incomplete:
      name !== 'burst' &&
      results.some(
        ({ failures, deliveredShare }) =>
          failures !== undefined || (typeof deliveredShare === 'number' && deliveredShare < 1),
      ),
  };
}

/**
 * The machine, and the setup of each system with the versions of its packages.
 * @param {Iterable<string>} systems each with its folder, as in `chats/hypercore`
 */
export async function setups(systems) {
  const { cpu, cores, memoryGiB, os, node } = machine();
  const [gossips, chats] = [/** @type {string[]} */ ([]), /** @type {string[]} */ ([])];
  for (const path of systems) {
    const system = /** @type {System | Chat} */ (await import(`../${path}.js`));
    const name = path === 'apps/hearsay' ? 'hearsay-call' : path.split('/')[1];
    const versions = system.installs.map((one) => `${one} ${versionOf(one)}`).join(', ');
    if ('signs' in system)
      chats.push(`| ${[name, system.signs, system.encrypts, system.stores, system.setup, versions].join(' | ')} |`);
    else gossips.push(`- ${name}: ${system.setup}. ${versions}`.trimEnd());
  }
  if (chats.length > 0)
    chats.unshift('| system | signs | encrypts | stored by | setup | packages |', '|---|---|---|---|---|---|');
  const parts = [
    `${cores} × ${cpu}, ${memoryGiB} GiB, ${os}, Node ${node}.`,
    gossips.join('\n'),
    [...new Set(chats)].join('\n'),
  ];
  return parts.filter((part) => part !== '').join('\n\n');
}
