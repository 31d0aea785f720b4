/**
 * The days until typing beside a watching member fills a page's log. It fills a log of 512 KiB, and scales the keys:
 *
 *     npm run bench -- watched-typing [<a built checkout>]
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { importBuild } from '../lib/baseline.js';
import { digestOf, NAME, notebookOf } from '../lib/notebook.js';
import { keysOf, KEYS_A_DAY, KEY_GAP_MS, pressed, SteppedClock } from '../lib/typist.js';

const PAGE_LOG_BYTES = 96 * 2 ** 20;

/** @type {typeof import('hearsay')} */
const hearsay = await importBuild(process.argv[2]);
const home = mkdtempSync(join(tmpdir(), 'hearsay-bench-'));
const network = new hearsay.MemoryNetwork();
const clock = new SteppedClock();

/**
 * Moves the clock until the call is over.
 * @template T
 * @param {Promise<T>} call
 */
async function timed(call) {
  while (await Promise.race([call.then(() => false), sleep(2, true)])) await clock.pass(5);
  return call;
}

/** @param {string} name @param {string} [link] */
async function member(name, link) {
  const where = { dir: join(home, name), transports: [network.transport(name)], listen: `memory://${name}` };
  const node = await hearsay.createNode({ ...where, clock, direct: false, limits: { maxLogBytes: 2 ** 21 } });
  const group = await (link === undefined ? node.group(NAME) : node.accept(link));
  const notebook = notebookOf(hearsay);
  return { ...notebook, node, group, app: await node.run(NAME, notebook.agent, { in: group }) };
}

const typist = await timed(member('ann'));
const watcher = await timed(member('bob', await timed(typist.group.invite())));
const isFull = () => typist.app.storage.usedBytes >= 0.99 * typist.app.storage.maxBytes;
let keys = 0;
for (let day = 1; !isFull(); day += 1)
  for (const key of keysOf(day)) {
    for (let third = 0; third < 3; third += 1) await clock.pass(KEY_GAP_MS / 3);
    await sleep(0);
    if (typist.app.status.online.length === 0) throw new Error('The watcher seems offline, so the run does not count.');
    typist.write(`day ${day}`, (body) => pressed(body, key));
    keys += 1;
    if (isFull()) break;
  }
await timed(typist.app.saved());
while (digestOf(watcher.state.get().cards) !== digestOf(typist.state.get().cards)) await timed(sleep(50));
const bytesPerKey = typist.app.storage.usedBytes / keys;
console.log("| bytes a key | days until a page's log is full |\n|--:|--:|");
console.log(`| ${Math.round(bytesPerKey)} | ${Math.round(PAGE_LOG_BYTES / bytesPerKey / KEYS_A_DAY)} |`);
await timed(Promise.all([typist.node.close(), watcher.node.close()]));
rmSync(home, { recursive: true });
