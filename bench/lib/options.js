/** Parses the command line. */
import { parseArgs } from 'node:util';

/** @import { Options } from './types.d.mts' */

export const USAGE = `usage: npm run bench -- <scenario> [options]
       npm run bench -- <script> [its own options]
       npm run bench -- headline

  --json               also print one JSON object per setting, at the end
  --systems a,b        measure only these systems, and hearsay
  --baseline dir       also measure the build of hearsay in that directory
  --durability d       process or power, for hearsay in Node, its baseline and JetStream
  --syncs real|ms      count the syncs, and emulate them with that delay; also for scripts
  --repetitions n      repetitions for each system (default: 5)
  --seconds n          length of a repetition
  --seed n             seed of the graph (default: 1)
  --nodes n  --bytes n  --processes n
                       use these values instead of the usual settings
  --window n           throughput, link: messages on their way at once
  --messages n         join: number of newcomers; elsewhere: number of messages
  --ids n              store: number of ids
  --topics n           topics: number of topics; elsewhere: number of groups
  --tolerate-load      accept repetitions that other load disturbed, and mark them
  --profile dir        write a CPU profile of each measured process`;

/**
 * @param {string[]} args
 * @returns {Options}
 */
export function parseOptions(args) {
  const text = /** @type {const} */ ({ type: 'string' });
  const flag = /** @type {const} */ ({ type: 'boolean', default: false });
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      json: flag,
      'tolerate-load': flag,
      systems: text,
      baseline: text,
      durability: text,
      repetitions: text,
      seconds: text,
      seed: text,
      nodes: text,
      bytes: text,
      processes: text,
      window: text,
      messages: text,
      ids: text,
      topics: text,
      profile: text,
    },
  });
  const [scenario = '', ...rest] = positionals;
  if (rest.length > 0) throw new RangeError(`Expected one scenario, got also ${rest.join(', ')}.`);
  return {
    scenario,
    json: values.json,
    tolerateLoad: values['tolerate-load'],
    systems: values.systems?.split(','),
    baseline: values.baseline,
    durability: values.durability,
    profile: values.profile,
    seed: number('seed', values.seed) ?? 1,
    repetitions: number('repetitions', values.repetitions),
    seconds: number('seconds', values.seconds),
    nodes: number('nodes', values.nodes),
    bytes: number('bytes', values.bytes),
    processes: number('processes', values.processes),
    window: number('window', values.window),
    messages: number('messages', values.messages),
    ids: number('ids', values.ids),
    topics: number('topics', values.topics),
  };
}

/**
 * @param {string} name
 * @param {string | undefined} given
 */
function number(name, given) {
  if (given === undefined) return undefined;
  const value = Number(given);
  if (!(value > 0)) throw new RangeError(`Expected --${name} to be a number above 0, got ${given}.`);
  return value;
}
