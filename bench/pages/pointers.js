// A page's main thread while others move their pointers: npm run bench -- pointers [seconds] [counts, as in 0,5,50]
// The page is the manual's room, in a Chromium that is throttled four times. The others are nodes in this process, at a
// real relay, and each calls `present` 60 times a second. The figure is the share of the time in the page's tasks.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { loadavg } from 'node:os';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { MemoryLevel } from 'memory-level';
import * as z from 'zod';
import { importBuild } from '../lib/baseline.js';
import { openChromium } from '../lib/tab.js';

/** @import { AddressInfo } from 'node:net' */

const { createIdentity, createNode, roomOf, withGossip } = await importBuild(undefined, './gossip');
const THROTTLE = 4;
/** The overlay and the pace of the values have then settled. */
const SETTLE_MS = 5_000;
const JOIN_MS = 120_000;
const durationMs = 1_000 * Number(process.argv[2] ?? 20);
const counts = (process.argv[3] ?? '0,5,50').split(',').map(Number);
const root = fileURLToPath(new URL('../..', import.meta.url));
const chapter = readFileSync(`${root}docs/manual/4-pages.md`, 'utf8');
const [html, script] = ['html', 'ts'].map((name) => chapter.split(`\`\`\`${name}\n`)[1]?.split('```')[0] ?? '');
// A page that falls behind would look cheap, so this counts the moves that it draws.
const COUNTER = `<script>
  const floor = document.querySelector('div'), places = new Map();
  let moves = 0;
  new MutationObserver(() => {
    for (const { textContent, style } of floor.children)
      if (places.get(textContent) !== style.left) moves += 1, places.set(textContent, style.left);
  }).observe(floor, { childList: true });
  window.drawn = () => ({ moves, others: floor.children.length - 1 });
</script>`;

const relay = spawn(process.execPath, [
  `${root}dist/cli/bin.js`,
  'relay',
  '--json',
  '--host',
  '127.0.0.1',
  '--port',
  '0',
]);
process.on('exit', () => relay.kill());
const relayUrl = JSON.parse(String(await once(relay.stdout, 'data'))).url;

const { outputFiles } = await build({
  stdin: { contents: script?.replace('ws://127.0.0.1:7700', relayUrl) ?? '', loader: 'ts', resolveDir: root },
  tsconfigRaw: '{}',
  bundle: true,
  splitting: true,
  minify: true,
  format: 'esm',
  outdir: '/',
  entryNames: 'main',
  write: false,
});
const files = new Map(outputFiles.map(({ path, text }) => [path, text]));
files.set('/', html?.replace('/main.ts', '/main.js') + COUNTER);
const host = createServer(({ url = '' }, response) => {
  response.writeHead(200, { 'Content-Type': url === '/' ? 'text/html' : 'text/javascript' }).end(files.get(url));
});
await once(host.listen(0, '127.0.0.1'), 'listening');
const site = `http://127.0.0.1:${/** @type {AddressInfo} */ (host.address()).port}/`;

/** @param {string} room @param {number} index */
async function mover(room, index) {
  const own = { store: new MemoryLevel(), identity: createIdentity() };
  const node = await createNode({ ...own, listen: false, bootstrap: [relayUrl] });
  const presence = z.object({ name: z.string(), x: z.number(), y: z.number() });
  const events = { line: z.object({ text: z.string() }) };
  const app = await node.run(room, withGossip({}, { events, presence, hear: 'anybody', tell: 'anybody' }));
  const move = () => {
    const angle = index + performance.now() / 1_000;
    return app.present({ name: `Mover ${index}`, x: 300 + 200 * Math.cos(angle), y: 300 + 200 * Math.sin(angle) });
  };
  await move();
  return { node, move };
}

const browser = await openChromium();
if (browser === undefined) throw new Error('No Chromium starts on this machine.');
try {
  for (const count of counts) {
    const room = roomOf('');
    const movers = [];
    for (let index = 0; index < count; index += 1) movers.push(await mover(room, index));
    const page = await browser.open(`${site}#${room}`, 'Ann');
    /** @returns {Promise<{ moves: number, others: number }>} */
    const drawn = () => page.run(() => Reflect.get(globalThis, 'drawn')());
    for (const deadline = performance.now() + JOIN_MS; (await drawn()).others < count; await sleep(200))
      if (performance.now() > deadline) throw new Error(`The page does not list all ${count} movers.`);
    const taskMs = await page.throttle?.(THROTTLE);
    if (taskMs === undefined) throw new Error('This browser cannot be throttled.');
    const timers = movers.map(({ move }) => setInterval(move, 1_000 / 60));
    await sleep(SETTLE_MS);
    const read = async () => ({ ...(await drawn()), busyMs: await taskMs(), atMs: performance.now() });
    const [first, moversBefore] = [await read(), performance.eventLoopUtilization()];
    await sleep(durationMs);
    const last = await read();
    const moversBusy = performance.eventLoopUtilization(moversBefore).utilization;
    const spanMs = last.atMs - first.atMs;
    const [busy, rate] = [(last.busyMs - first.busyMs) / spanMs, (1_000 * (last.moves - first.moves)) / spanMs];
    process.stdout.write(
      `${count} pointers: the main thread is ${(100 * busy).toFixed(1)} % busy, draws ${rate.toFixed(0)} moves a second, ` +
        `and lists ${last.others}. The movers' process is ${(100 * moversBusy).toFixed(0)} % busy.\n`,
    );
    timers.forEach(clearInterval);
    await Promise.all([page.close(), ...movers.map(({ node }) => node.close())]);
  }
} finally {
  await browser.close();
}
process.stdout.write(`The machine's load was ${loadavg()[0]?.toFixed(1)}.\n`);
process.exit(0);
