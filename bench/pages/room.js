// The time from opening a room's link to its first line, with a cold cache: npm run bench -- room [round trip in ms]
// The page is the manual's room, bundled by esbuild and served with gzip over HTTP/1.1. One other person is there, and
// has written the line. Proxies delay each page's traffic with the host and the relay, and do not limit its rate.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect, createServer as createTcpServer } from 'node:net';
import { loadavg } from 'node:os';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { importBuild } from '../lib/baseline.js';
import { median } from '../lib/statistics.js';
import { openChromium } from '../lib/tab.js';

/** @import { AddressInfo, Server, Socket } from 'node:net' */

const { roomOf } = await importBuild();
const VISITS = 9;
/** The writer's page has then prefetched its code, and is idle. */
const SETTLE_MS = 6_000;
const roundTripMs = Number(process.argv[2] ?? 50);
const root = fileURLToPath(new URL('../..', import.meta.url));
const chapter = readFileSync(`${root}docs/manual/4-pages.md`, 'utf8');
const [html, script] = ['html', 'ts'].map((name) => chapter.split(`\`\`\`${name}\n`)[1]?.split('```')[0] ?? '');
const STOPWATCH = `<script>
  const log = document.querySelector('pre');
  window.shown = new Promise((end) => new MutationObserver(() => log.textContent && end(performance.now())).observe(log, { childList: true }));
  window.say = (text) => Object.assign(document.querySelector('input'), { value: text }).form.requestSubmit();
</script><style>input { width: 9em }</style>`;

/** @param {Server} server */
async function listen(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return /** @type {AddressInfo} */ (server.address()).port;
}

/** A connection also costs the round trip of TCP's handshake. @param {() => number} port */
function delaying(port) {
  /** @param {Socket} from @param {Socket} to */
  const pass = (from, to) => {
    from.on('data', (data) => setTimeout(() => to.write(data), roundTripMs / 2));
    from.on('close', () => setTimeout(() => to.end(), roundTripMs / 2));
  };
  const accept = async (/** @type {Socket} */ near) => {
    near.on('error', () => undefined);
    await sleep(roundTripMs);
    const far = connect({ port: port(), host: '127.0.0.1', noDelay: true }).on('error', () => undefined);
    pass(near, far);
    pass(far, near);
  };
  return listen(createTcpServer({ noDelay: true }, (near) => void accept(near)));
}

let relayPort = 0;
const relayUrl = `ws://127.0.0.1:${await delaying(() => relayPort)}`;
const flags = ['--json', '--host', '127.0.0.1', '--port', '0', '--url', relayUrl];
const relay = spawn(process.execPath, [`${root}dist/cli/bin.js`, 'relay', ...flags]);
process.on('exit', () => relay.kill());
relayPort = JSON.parse(String(await once(relay.stdout, 'data'))).port;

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
const files = new Map(outputFiles.map(({ path, contents }) => [path, gzipSync(contents)]));
files.set('/', gzipSync(html?.replace('/main.ts', '/main.js') + STOPWATCH));
const host = createServer(({ url = '' }, response) => {
  const type = url === '/' ? 'text/html' : 'text/javascript';
  response.writeHead(200, { 'Content-Type': type, 'Content-Encoding': 'gzip' }).end(files.get(url) ?? gzipSync(''));
});
const hostPort = await listen(host);
const site = `http://127.0.0.1:${await delaying(() => hostPort)}/`;

const browser = await openChromium();
if (browser === undefined) throw new Error('No Chromium starts on this machine.');
const times = [];
for (let visit = 0; visit < VISITS; visit += 1) {
  const link = `${site}#${roomOf('')}`;
  const writer = await browser.open(link, 'Ann');
  await writer.run(() => Reflect.get(globalThis, 'say')('hello'));
  await sleep(SETTLE_MS);
  const reader = await browser.open(link, 'Bob');
  times.push(Number(await reader.run(() => Reflect.get(globalThis, 'shown'))));
  await Promise.all([writer.close(), reader.close()]);
}
await browser.close();
process.stdout.write(`${median(times).toFixed(0)} ms, the median of ${times.map(Math.round).join(', ')}\n`);
process.stdout.write(`The machine's load was ${loadavg()[0]?.toFixed(1)}.\n`);
process.exit(0);
