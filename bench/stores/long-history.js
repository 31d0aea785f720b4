/**
 * The CPU time and the memory of a newcomer to a long history, and of its next start:
 *
 *     npm run bench -- long-history [--baseline <a built checkout>] [--days 1095 | --board 100000] [--keep <dir>]
 *       [--from relay | member] [--tab] [--profile <dir>]
 *
 * Both builds get the same log. `--keep` saves it for the next run. With `--tab`, the newcomer is a tab in Chromium.
 */
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { importBuild } from '../lib/baseline.js';
import { Child } from '../lib/child.js';
import { writeBoard, writeTyping } from '../lib/long-histories.js';
import { digestOf, NAME } from '../lib/notebook.js';
import { openTab } from '../lib/tab.js';

const { values: flags } = parseArgs({
  options: {
    baseline: { type: 'string' },
    days: { type: 'string', default: '1095' },
    board: { type: 'string' },
    keep: { type: 'string' },
    from: { type: 'string', default: 'relay' },
    tab: { type: 'boolean' },
    profile: { type: 'string' },
  },
});
/** @type {typeof import('hearsay')} */
const hearsay = await importBuild();
const home = mkdtempSync(join(tmpdir(), 'hearsay-bench-'));
const LISTENING = { listen: 'ws://127.0.0.1:0', transports: [hearsay.wsTransport({ origins: ['*'] })] };
const PAGE = `
  import * as hearsay from 'hearsay';
  import { openNotebook } from './bench/lib/notebook.js';
  let node;
  globalThis.openNotebook = async ({ keepers, ...history }) => {
    await node?.close();
    node = await hearsay.createNode({ dir: 'notebook', direct: false, keepers });
    await openNotebook(hearsay, node, history);
  };`;

/** Writes the author's directory, unless it was kept. */
async function written() {
  const dir = join(flags.keep ?? home, flags.board === undefined ? `typing-${flags.days}` : `board-${flags.board}`);
  if (!existsSync(`${dir}.digest`)) {
    const node = await hearsay.createNode({ dir, listen: false, direct: false });
    const cards = await (flags.board === undefined
      ? writeTyping(hearsay, node, Number(flags.days))
      : writeBoard(hearsay, node, Number(flags.board)));
    await node.close();
    writeFileSync(`${dir}.digest`, digestOf(cards));
  }
  return { dir, digest: readFileSync(`${dir}.digest`, 'utf8') };
}

/** Offers a copy of the history. With a relay, the author uploads it there, and leaves. @param {string} original */
async function offer(original) {
  const root = mkdtempSync(join(home, 'offer-'));
  const dir = join(root, 'author');
  cpSync(original, dir, { recursive: true });
  if (flags.from === 'member') {
    const author = await hearsay.createNode({ dir, ...LISTENING, direct: false });
    return { link: await (await author.group(NAME)).invite(), keepers: [], close: () => author.close() };
  }
  const storeForAnybody = { maxBytes: 4e9, quotaBytes: 1e9 };
  const relay = await hearsay.createNode({ dir: join(root, 'relay'), ...LISTENING, relay: 'anybody', storeForAnybody });
  const keepers = [String(relay.addresses[0]).replace(/#.*/, '')];
  const author = await hearsay.createNode({ dir, listen: false, direct: false, keepers });
  const group = await author.group(NAME);
  const link = await group.invite({ for: 'Newcomer' });
  while (group.keepers[0]?.hasAll !== true) await sleep(100);
  await author.close();
  return { link, keepers, close: () => relay.close() };
}

/** @param {string} dir */
function megabytesIn(dir) {
  const files = readdirSync(dir, { recursive: true }).map((name) => statSync(join(dir, String(name))));
  return files.reduce((sum, file) => sum + (file.isFile() ? file.size : 0), 0) / 1e6;
}

/** @param {string} name @param {Parameters<import('../lib/notebook-member.js').NotebookMember['open']>[0]} given */
async function measure(name, given) {
  /** @type {Child<import('../lib/notebook-member.js').NotebookMember>} */
  const member = new Child(new URL('../lib/notebook-member.js', import.meta.url), flags.profile);
  const { cpuSeconds, peakMib, heldMib } = await member.ask('open', given).finally(() => member.end());
  const sizes = [peakMib, heldMib, megabytesIn(given.dir)].map(Math.round);
  console.log(`| ${name} | ${cpuSeconds.toFixed(1)} | ${sizes.join(' | ')} |`);
}

/** @param {string} name @param {string | undefined} checkout @param {readonly object[]} visits */
async function measureTab(name, checkout, visits) {
  const tab = await openTab(PAGE, { checkout });
  if (tab === undefined) throw new Error('No Chromium starts here.');
  for (const [at, given] of visits.entries()) {
    const [cpuMs, beganMs] = [tab.cpuMs(), performance.now()];
    await tab.call('openNotebook', given);
    const times = [tab.cpuMs() - cpuMs, performance.now() - beganMs].map((ms) => (ms / 1_000).toFixed(1));
    console.log(
      `| ${name}, ${at === 0 ? 'newcomer' : 'restart'} | ${times.join(' | ')} | ${Math.round(tab.peakMib())} |`,
    );
  }
  await tab.close();
}

const { dir: original, digest } = await written();
const columns = flags.tab
  ? ['elapsed, s', 'peak MiB of the largest process so far']
  : ['peak MiB', 'held MiB', 'disk, MB'];
console.log(`| build | CPU, s | ${columns.join(' | ')} |\n|---|--:|${'--:|'.repeat(columns.length)}`);
for (const build of [undefined, ...(flags.baseline === undefined ? [] : [resolve(flags.baseline)])]) {
  const name = build === undefined ? 'this build' : 'baseline';
  const { link, keepers, close } = await offer(original);
  const dir = join(home, name);
  const first = { keepers, link, digest };
  if (flags.tab) await measureTab(name, build, [first, { keepers: [], digest }]);
  else await measure(`${name}, newcomer`, { build, dir, ...first });
  await close();
  if (!flags.tab) await measure(`${name}, restart`, { build, dir, keepers: [], digest });
}
rmSync(home, { recursive: true });
