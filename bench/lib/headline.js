/** Measures the headline ratios with which BENCHMARKS.md opens, and writes their table and chart. */
import { readFileSync, writeFileSync } from 'node:fs';
import { chart } from './chart.js';
import { DURABILITY_VARIABLE } from './durability.js';
import { MAX_FOREIGN_SHARE } from './machine.js';
import { parseOptions } from './options.js';
import { ratiosOf, ratioTable } from './ratios.js';
import { section, setups } from './section.js';
import { CHATS } from './systems.js';

/** @import { Figure, Ratios } from './ratios.js' */

const PAGE = new URL('../../BENCHMARKS.md', import.meta.url);
/** From this heading on, the page is written by hand. */
const BY_HAND = '## Measurements by subject';
const CHART = 'docs/pictures/headline.svg';
const REPETITIONS = 3;
const FLOOD = 'ws-sealed-batched';

const SYSTEMS = [
  'systems/hearsay',
  `systems/${FLOOD}`,
  'apps/hearsay',
  'apps/hearsay-in-place',
  'apps/hearsay-state',
  ...CHATS.map((system) => `chats/${system}`),
];

const PER_DELIVERY = 'CPU µs per delivery';

// The core's rows come first.
/** @type {readonly { run: string, peers: readonly string[], figures: readonly Figure[] }[]} */
const RUNS = [
  {
    run: 'low-rate',
    peers: [FLOOD],
    figures: [figure('12 nodes, 20 messages a second', 'withGossip', 'cpuMicrosecondsPerDelivery', PER_DELIVERY)],
  },
  {
    run: 'request',
    peers: ['jetstream', 'socket.io', 'ws'],
    figures: [figure('a request and its answer', 'withGossip', 'micros.p50', 'p50 µs')],
  },
  {
    run: 'throughput --nodes 30 --bytes 256 --processes 1 --seconds 2',
    peers: [FLOOD],
    figures: [figure('30 busy nodes', 'withGossip', 'cpuMicrosecondsPerDelivery', PER_DELIVERY)],
  },
  {
    run: 'app --seconds 1',
    peers: ['hypercore', 'gossipsub', 'automerge'],
    figures: [
      figure('five friends, busy', 'app.call', 'busyMicros', PER_DELIVERY),
      { ...figure('five friends, busy', 'inPlace', 'busyMicros', PER_DELIVERY), system: 'hearsay-in-place' },
      { ...figure('five friends, busy', 'state', 'busyMicros', PER_DELIVERY), system: 'hearsay-state' },
    ],
  },
  {
    run: 'long-log',
    peers: ['short-log'],
    figures: [figure('after 100,000 calls', 'app.call', 'busyMicros', PER_DELIVERY)],
  },
  {
    run: 'chat',
    peers: ['hypercore'],
    figures: [
      figure('group of five, busy', 'group.send', 'busyMicros', PER_DELIVERY),
      figure('ten messages a second', 'group.send', 'steadyMs', 'CPU ms per message'),
      figure('1,000 messages in one turn', 'group.send', 'burstMs', 'ms until all have them'),
    ],
  },
  {
    run: 'lone --seconds 21',
    peers: ['hypercore'],
    figures: [figure('a lone message', 'group.send', 'cpuMs', 'CPU ms per message')],
  },
  {
    run: 'newcomer',
    peers: ['automerge'],
    figures: [figure('a newcomer gets 10,000', 'node.accept', 'cpuMs', 'CPU ms')],
  },
  { run: 'tab', peers: ['automerge'], figures: [figure('a tab gets 10,000', 'node.accept', 'cpuMs', 'CPU ms')] },
  {
    run: 'cold-start',
    peers: ['hypercore'],
    figures: [figure('cold start, ten full groups', 'node.group', 'cpuMs', 'CPU ms')],
  },
];

/** @type {(work: string, api: string, column: string, unit: string) => Figure} */
function figure(work, api, column, unit) {
  return { work, api, column, unit };
}

/**
 * Rewrites the first part of the page and its chart, unless a repetition fails.
 * @param {(line: string) => void} say
 * @returns {Promise<boolean>} whether everything was measured
 */
export async function writeHeadline(say) {
  process.env[DURABILITY_VARIABLE] = 'process';
  if (!readFileSync(PAGE, 'utf8').includes(BY_HAND)) throw new Error(`BENCHMARKS.md has no heading "${BY_HAND}".`);
  /** @type {Ratios[]} */
  const rows = [];
  const commands = [];
  for (const { run, peers, figures } of RUNS) {
    const command = `${run} --systems ${[...figures.flatMap(({ system }) => system ?? []), ...peers].join()}`;
    // The table says how busy the machine was. Trying again could take all day.
    const given = { repetitions: REPETITIONS, tolerateLoad: true };
    const { text, lines, incomplete } = await section({ ...parseOptions(command.split(' ')), ...given }, say);
    say(text);
    if (incomplete) return false;
    rows.push(...figures.flatMap((one) => peers.map((peer) => ratiosOf(one, peer, lines[0]?.turns ?? []))));
    commands.push(`\`${command}\``);
  }
  writeFileSync(new URL(`../../${CHART}`, import.meta.url), chart(rows));
  const page = readFileSync(PAGE, 'utf8');
  const parts = [
    '# Benchmarks',
    `Each ratio is hearsay's cost divided by a peer's on the same work, so lower is better. No system syncs here, so hearsay has \`durability: 'process'\` in Node. A tab has its default, and syncs. [Syncs](#syncs) compares the default. The systems took turns, ${REPETITIONS} times. A figure is the median, with the smallest and largest value in brackets, and a ratio compares the runs of one turn.`,
    ratioTable(rows),
    `![The ratios of the table, each with its spread](${CHART})`,
    `"Other load" is the median share of the machine that other processes used during a run. ${stateOf(rows)}`,
    `\`npm run bench -- headline\` measures these rows again, and writes the table and the chart. To measure one scenario, give \`npm run bench --\` one of ${commands.join(', ')}. Add \`--durability process\`. Without \`--systems\`, all peers run. [What bounds these figures](bench/RESULTS.md#bottlenecks) has the reasons.`,
    '## The systems',
    `\`${FLOOD}\` is a bare flood that encrypts its links. It authenticates, validates and stores nothing, so it shows what the machine can do. Messages have 256 bytes in floods with \`withGossip\`, and 100 bytes of text elsewhere. In [a request and its answer](#a-request-and-its-answer), only hearsay encrypts. \`short-log\` is hearsay itself with 5,000 calls. All links are on loopback.`,
    await setups(SYSTEMS),
    page.slice(page.indexOf(BY_HAND)),
  ];
  writeFileSync(PAGE, parts.join('\n\n'));
  return true;
}

/** @param {readonly Ratios[]} rows */
function stateOf(rows) {
  return rows.every(({ foreignShare }) => foreignShare <= MAX_FOREIGN_SHARE)
    ? 'The machine was quiet.'
    : `**Rows with more than ${MAX_FOREIGN_SHARE * 100} % are rough:** other load raises all CPU times and widens their spread, so differences of less than a fifth mean little there. The times for a request and for 1,000 messages are wall-clock times, which also include the wait for a core.`;
}
