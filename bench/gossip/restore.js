/**
 * What a backup costs, over real sockets: npm run bench -- restore [--baseline <dir>] [--items 1000] [--friends 150]
 *
 * It counts the upload of a visit that publishes one item, beside the baseline's. Then it restores a backup that is a
 * year older than the items, and records the longest pause of the event loop. The friends are all offline.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { filter, firstValueFrom } from 'rxjs';
import { importBuild } from '../lib/baseline.js';
import { startRelay } from '../lib/relay-process.js';

/** @typedef {typeof import('hearsay')} Build */
const DAY = 86_400_000;
const { values: flags } = parseArgs({
  options: {
    baseline: { type: 'string' },
    items: { type: 'string', default: '1000' },
    friends: { type: 'string', default: '150' },
  },
});
const scratch = mkdtempSync(join(tmpdir(), 'hearsay-restore-'));
const relay = await startRelay(['--dir', join(scratch, 'relay')]);

/** @param {Build} build @param {string} name @param {Partial<import('hearsay').NodeOptions>} [options] */
async function come({ createNode, defineMarks, withGossip }, name, options) {
  const given = { dir: join(scratch, name), direct: false, keepers: [relay.url], outbox: true };
  const node = await createNode({ ...given, listen: false, ...options });
  const schema = (/** @type {any} */ { id, text }) => ({ id: String(id), text: String(text) });
  const marks = defineMarks({ post: { schema, signed: true, key: 'id', ttlMs: 30 * DAY } });
  const app = await node.run('posts', withGossip({}, { marks, hops: 2, tell: 'targets' }));
  const post = (/** @type {number} */ id) => app.publish('post', { id: String(id), text: 'x'.repeat(200) });
  const leave = async () => {
    await sleep(500);
    await firstValueFrom(app.status$.pipe(filter((status) => !status.unconfirmed && !status.isSyncing)));
    const { sentBytes } = node.metrics();
    await node.close();
    return sentBytes;
  };
  return { node, app, post, leave };
}

/** @param {Build} build @param {string} name */
async function backUpLastYear(build, name) {
  const { now } = Date;
  Date.now = () => now() - 365 * DAY;
  const { node } = await come(build, name, { keepers: [], outbox: false });
  for (let at = 0; at < Number(flags.friends); at += 1) await node.pals.meet(build.createIdentity().id);
  const backup = await node.me.backup();
  await node.close();
  Date.now = now;
  return backup;
}

/** The median of five visits, after one that introduces the device. @param {Build} build @param {string} name */
async function uploadOf(build, name) {
  await backUpLastYear(build, name);
  const bytes = [];
  for (let at = 0; at <= 5; at += 1) {
    const { post, leave } = await come(build, name);
    await post(at);
    bytes.push(await leave());
  }
  return bytes.slice(1).sort((a, b) => a - b)[2] ?? 0;
}

/** @param {Build} build */
async function restore(build) {
  const backup = await backUpLastYear(build, 'lost');
  const lost = await come(build, 'lost');
  for (let at = 0; at < Number(flags.items); at += 1) await lost.post(at);
  await lost.leave();
  const delays = monitorEventLoopDelay({ resolution: 1 });
  delays.enable();
  const { app, leave } = await come(build, 'restored', { backup });
  const owned = app.items('post').filter(({ isMine }) => isMine).length;
  await leave();
  console.log(`A restore owns ${owned} items. Longest pause: ${Math.round(delays.max / 1e6)} ms`);
}

try {
  const build = await importBuild();
  const bytes = await uploadOf(build, 'today');
  console.log(`A visit with one item uploads ${bytes} bytes.`);
  if (flags.baseline !== undefined) {
    const before = await uploadOf(
      await import(String(pathToFileURL(resolve(flags.baseline, 'dist/index.js')))),
      'before',
    );
    console.log(`The baseline uploads ${before} bytes. Ratio: ${(bytes / before).toFixed(2)}`);
  }
  await restore(build);
} finally {
  await relay.stop();
  rmSync(scratch, { recursive: true });
}
