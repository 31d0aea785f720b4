// Breaks nodes on purpose, and checks that they keep their promises. Prints the verdict as JSON, and exits with 0 if
// all is well.
//   npm run chaos -- kill|links [--count 1000] [--seed s] [--durability power|process]
//   npm run chaos -- power [--count 1000] [--seed s]: cuts the power to the real files of pals, and a tenth as often
//   to those of a relay and its visitors. With `--durability process`, it must fail
//   npm run chaos -- links --carried: no node can be dialled, a friend carries their links, and they move to direct
//   connections
//   npm run chaos -- proxy [--pass true|stem] [--count 200] [--speed 1]
//   npm run chaos -- disk
//   npm run chaos -- lies [--count 100] [--seed s]: a friend who keeps for groups drops, delays, invents, repeats and
//   mixes up what members put there
//   npm run chaos -- documents [--count 1000] [--seed s]: kills processes that edit shared documents, fills their
//   disks, and closes the database of a page
//   xvfb-run -a npm run chaos -- hidden [--minutes 8]: friends in tabs that nobody looks at
//   npm run chaos -- surroundings [--only words]: wrong clocks, slow or picky networks, no files left, sleep
//   npm run chaos -- attack [--only words]: prints the table of bench/RESULTS.md
//   npm run chaos -- bootstrap|delivery|pages|partition|rooms|routers: see their files
import { execSync } from 'node:child_process';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { build } from 'esbuild';
import { freePort } from '../../../bench/lib/free-port.js';
import makeRunFolder from '../../support/run-folder.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));

const FAULTS = {
  count: { type: 'string', default: '1000' },
  seed: { type: 'string', default: String(Date.now()) },
  durability: { type: 'string', default: 'power' },
};
const counted = ({ count, seed, durability }) => ({
  count: Number(count),
  seed,
  durability,
  progress: (done) => done % 50 === 0 && console.error(`${done} of ${count}`),
});

/** Bundles the script of a page. */
async function bundled(contents) {
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: root },
    tsconfig: `${root}config/tsconfig.browser.json`,
    bundle: true,
    format: 'esm',
    write: false,
  });
  return outputFiles[0].text;
}

const RUNS = {
  attack: {
    options: { only: { type: 'string', default: '' } },
    async run({ only }) {
      const { runAttacks } = await import(`${root}build/test/chaos/runs/attack.js`);
      return runAttacks({ only, progress: console.error });
    },
  },
  bootstrap: {
    options: {
      processes: { type: 'string', default: '10' },
      nodes: { type: 'string', default: '6' },
      kill: { type: 'string', default: '3' },
      rest: { type: 'string', default: '60' },
    },
    async run({ processes, nodes, kill, rest }) {
      const { runBootstrap } = await import('./bootstrap.js');
      return runBootstrap({
        processes: Number(processes),
        nodes: Number(nodes),
        kill: Number(kill),
        restSeconds: Number(rest),
        progress: console.error,
      });
    },
  },
  delivery: {
    options: { seed: FAULTS.seed, part: { type: 'string' }, build: { type: 'string', default: root } },
    async run(values) {
      const { runDelivery } = await import('./delivery.js');
      return runDelivery({ ...values, progress: console.error });
    },
  },
  pages: {
    options: {},
    async run() {
      const { runPages } = await import('./pages-behind-nat.js');
      return runPages({ progress: console.error });
    },
  },
  partition: {
    options: {
      nodes: { type: 'string', default: '5' },
      cut: { type: 'string', default: '180' },
      within: { type: 'string', default: '300' },
    },
    async run({ nodes, cut, within }) {
      const { runPartition } = await import('./partition.js');
      return runPartition({
        nodes: Number(nodes),
        cutSeconds: Number(cut),
        withinSeconds: Number(within),
        progress: console.error,
      });
    },
  },
  kill: {
    options: FAULTS,
    async run(values) {
      const { runKills } = await import(`${root}build/test/chaos/runs/kill.js`);
      return runKills(counted(values));
    },
  },
  power: {
    options: FAULTS,
    async run(values) {
      const { runKills } = await import(`${root}build/test/chaos/runs/kill.js`);
      const { runRelayCuts } = await import(`${root}build/test/chaos/runs/relay-cuts.js`);
      const options = counted(values);
      const verdict = await runKills({ ...options, cutsPower: true });
      const atRelay = await runRelayCuts({ ...options, count: Math.ceil(options.count / 10) }, await freePort());
      return { ...verdict, ok: verdict.ok && atRelay.ok, atRelay };
    },
  },
  disk: {
    options: {},
    async run() {
      const { runDisk } = await import(`${root}build/test/chaos/runs/disk.js`);
      return runDisk();
    },
  },
  documents: {
    options: { count: FAULTS.count, seed: FAULTS.seed },
    async run(values) {
      const { runDocuments } = await import(`${root}build/test/chaos/runs/documents.js`);
      const { PAGE, runDocumentsInBrowser } = await import(`${root}build/test/chaos/runs/documents-in-browser.js`);
      makeRunFolder();
      const options = counted(values);
      const verdict = await runDocuments(options);
      // A page takes longer to load than a process to start.
      const inBrowser = await runDocumentsInBrowser(
        { ...options, count: Math.ceil(options.count / 10) },
        await bundled(PAGE),
      );
      return { ...verdict, ok: verdict.ok && inBrowser.ok, inBrowser };
    },
  },
  hidden: {
    options: { minutes: { type: 'string', default: '8' } },
    async run({ minutes }) {
      const { PAGE, runHidden } = await import(`${root}build/test/chaos/runs/hidden-tabs.js`);
      makeRunFolder();
      return runHidden(Number(minutes), await bundled(PAGE));
    },
  },
  lies: {
    options: { count: { type: 'string', default: '100' }, seed: FAULTS.seed },
    async run(values) {
      const { runLies } = await import(`${root}build/test/chaos/runs/lies.js`);
      const { MemoryLevel } = await import('memory-level');
      return runLies({ ...counted(values), makeLevel: () => new MemoryLevel() });
    },
  },
  links: {
    options: { ...FAULTS, carried: { type: 'boolean', default: false } },
    async run(values) {
      const { runLinks } = await import(`${root}build/test/chaos/runs/links.js`);
      const { MemoryLevel } = await import('memory-level');
      return runLinks({
        ...counted(values),
        carried: values.carried === true,
        makeLevel: () => new MemoryLevel(),
      });
    },
  },
  rooms: {
    options: { build: { type: 'string', default: root } },
    async run(values) {
      const { runRooms } = await import('./rooms.js');
      return runRooms({ ...values, progress: console.error });
    },
  },
  routers: {
    options: {},
    async run() {
      const { runRouters } = await import('./routers.js');
      return runRouters({ progress: console.error });
    },
  },
  surroundings: {
    options: { only: { type: 'string', default: '' } },
    async run({ only }) {
      const { runSurroundings } = await import(`${root}build/test/chaos/runs/surroundings.js`);
      return runSurroundings({ only, progress: console.error });
    },
  },
  proxy: {
    options: {
      pass: { type: 'string', default: 'stem' },
      count: { type: 'string', default: '200' },
      speed: { type: 'string', default: '1' },
    },
    async run({ pass, count, speed }) {
      const { runProxy } = await import(`${root}build/test/chaos/runs/proxy.js`);
      const progress = (said) => console.error(`${said} of ${count} said`);
      return runProxy({ pass: pass === 'true' || 'stem', count: Number(count), speed: Number(speed), progress });
    },
  },
};

const [name, ...args] = process.argv.slice(2);
const chosen = RUNS[name];
if (chosen === undefined) {
  console.error(`Usage: npm run chaos -- ${Object.keys(RUNS).join('|')} [options]`);
  process.exit(2);
}
const { values } = parseArgs({ args, options: chosen.options });
// `npm run holds` builds once for all its runs.
if (process.env.HEARSAY_IS_BUILT === undefined)
  execSync('npm run --silent build && tsc -p config/tsconfig.chaos.json', {
    cwd: root,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
const verdict = await chosen.run(values);
console.log(verdict.table ?? JSON.stringify(verdict, undefined, 2));
process.exit(verdict.ok ? 0 : 1);
