/** Runs everything that BENCHMARKS.md shows, and writes the page. */
import { readFileSync, writeFileSync } from 'node:fs';
import { headline, HEADLINE_SYSTEMS } from './headline.js';
import { versionOf } from './lib/machine.js';
import { parseOptions } from './lib/options.js';
import { section, setups } from './lib/section.js';

const PAGE = new URL('../BENCHMARKS.md', import.meta.url);
const PEERS = '--systems gossipsub,gossipsub-unsigned,ws,ws-sealed-batched';

/** The second part of the page: few and short runs of the scenarios and peers that the headline lacks. */
const RUNS = [
  `throughput --nodes 30 --processes 1 --seconds 3 --repetitions 1 ${PEERS}`,
  'latency --seconds 5 --repetitions 1 --systems gossipsub,gossipsub-unsigned,ws',
  `link --seconds 2 --repetitions 1 ${PEERS}`,
  `join --messages 15 --repetitions 1 ${PEERS}`,
  `burst --messages 1000 --repetitions 1 ${PEERS}`,
  `startup --repetitions 1 ${PEERS}`,
  'chat --repetitions 1 --systems autobase,automerge,y-websocket,gossipsub',
  'newcomer --repetitions 1 --systems hypercore,autobase,y-websocket',
  'tab --repetitions 1 --systems y-websocket',
  'cold-start --repetitions 1 --systems autobase,automerge,y-websocket',
  'absence --repetitions 2',
  'devices --repetitions 1',
  'restore --repetitions 1',
  'groups --repetitions 1',
  'store --repetitions 1',
  'topics --topics 100 --seconds 5 --repetitions 1',
];

const TITLE = '## Single runs';
/** Written by hand from the output of single scripts, and kept. */
const SCRIPTS = '## Scripts';
const HEAD = `${TITLE}

\`npm run bench -- all\` measures the headline and then everything below, and writes the whole page. The figures below were measured on hearsay ${versionOf('hearsay')}. Comparisons that the headline has are left out. \`npm run bench\` lists the scenarios and their options.

hearsay runs as its users get it: encrypted links between friends, messages checked by zod, and every message on disk. gossipsub is that of libp2p, with signed messages and without.
\`ws\` sends each message to all neighbours over bare WebSockets, and \`ws-sealed-batched\` also encrypts. Neither checks or stores anything, so they show what the machine can do.

Systems take turns. The last column divides the figure of hearsay by that of the other system. Few repetitions ran, so small differences mean nothing. "Disturbed" means that something else used the machine, too.`;

/**
 * Rewrites the first part of the page, unless a repetition fails.
 * @param {string | undefined} baseline
 * @param {(line: string) => void} say
 * @returns {Promise<boolean>} whether everything was measured
 */
export async function writeHeadline(baseline, say) {
  const first = await headline(baseline, say);
  if (first !== undefined) writeFileSync(PAGE, `${first}\n\n${parts().second}`);
  return first !== undefined;
}

/**
 * Rewrites the second part of the page.
 * @param {(line: string) => void} say
 * @returns {Promise<boolean>} whether everything was measured
 */
export async function writeSingleRuns(say) {
  const { first, scripts } = parts();
  const systems = new Set();
  const sections = [HEAD];
  let isComplete = true;
  for (const run of RUNS) {
    // The page says what was disturbed. Trying again could take all day.
    const options = { ...parseOptions(run.split(' ')), tolerateLoad: true };
    const { text, systems: measured, incomplete } = await section(options, say);
    isComplete &&= !incomplete;
    for (const system of measured) if (!HEADLINE_SYSTEMS.includes(system)) systems.add(system);
    sections.push(`${text}\n\n\`npm run bench -- ${run}\``);
    // After each scenario, so that a run that ends early leaves what it has.
    writeFileSync(
      PAGE,
      `${first}${[...sections, `## Further systems\n\n${await setups(systems)}`].join('\n\n')}\n\n${scripts}`,
    );
  }
  return isComplete;
}

function parts() {
  const page = readFileSync(PAGE, 'utf8');
  const at = page.includes(TITLE) ? page.indexOf(TITLE) : page.length;
  const scripts = page.includes(SCRIPTS) ? page.slice(page.indexOf(SCRIPTS)) : '';
  return { first: page.slice(0, at), second: page.slice(at), scripts };
}
