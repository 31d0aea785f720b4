// The CPU that a page's main thread takes until a returning user sees the board: npm run bench -- start
// One React and Zustand page with 200 cards and 2,000 changes, under `share` with `persist`, and on Yjs with
// y-indexeddb and y-websocket. It needs Linux.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { setupWSConnection } from '@y/websocket-server/utils';
import { build } from 'esbuild';
import { WebSocketServer } from 'ws';
import { children } from '../lib/machine.js';
import { median } from '../lib/statistics.js';
import { openChromium } from '../lib/tab.js';

const [CARDS, CHANGES] = [200, 2_000];
/** The first visits fill V8's code cache. */
const [WARM_VISITS, VISITS] = [3, 7];
const bench = fileURLToPath(new URL('..', import.meta.url));

/** The page around a store. A synchronous request stops the page, while the server reads its CPU. */
const PAGE = `
  import { createElement as h, StrictMode, useEffect } from 'react';
  import { createRoot } from 'react-dom/client';
  let isShown = false;
  function Board() {
    const { cards } = useBoard();
    useEffect(() => {
      if (isShown || cards.length < ${CARDS}) return;
      isShown = true;
      requestAnimationFrame(() => setTimeout(() => mark('shown')));
    });
    return h('main', {}, cards.map(({ id, title }) => h('p', { key: id }, title)));
  }
  createRoot(document.getElementById('root')).render(h(StrictMode, {}, h(Board)));
  window.fill = async () => {
    await window.ready;
    await insert(Array.from({ length: ${CARDS} }, (_, at) => ({ id: crypto.randomUUID(), title: 'Card ' + at, column: 'To do' })));
    for (let at = 0; at < ${CHANGES}; at += 1) await rename((at * 7) % ${CARDS}, 'Title ' + at);
    await saved();
  };`;

/** @param {string} relay @param {string} yjsServer */
const storesOf = (relay, yjsServer) => ({
  hearsay: `
    import { share } from 'hearsay/share';
    import { zustandState } from 'hearsay/stores';
    import { create } from 'zustand';
    import { persist } from 'zustand/middleware';
    const useBoard = create(persist(() => ({ cards: [] }), { name: 'board' }));
    const { app } = share({ name: 'board', relay: '${relay}', node: { direct: false }, store: useBoard, state: zustandState(['cards']) });
    window.ready = app.ready;
    const saved = () => app.saved();
    const insert = (cards) => (useBoard.setState({ cards }), saved());
    const rename = (at, title) => (useBoard.setState(({ cards }) => ({ cards: cards.with(at, { ...cards[at], title }) })), at % 20 || saved());`,
  yjs: `
    import { IndexeddbPersistence } from 'y-indexeddb';
    import { WebsocketProvider } from 'y-websocket';
    import * as Y from 'yjs';
    import { create } from 'zustand';
    const useBoard = create(() => ({ cards: [] }));
    const doc = new Y.Doc(), list = doc.getArray('cards'), disk = new IndexeddbPersistence('yjs', doc);
    new WebsocketProvider('${yjsServer}', 'board', doc);
    list.observeDeep(() => useBoard.setState({ cards: list.toJSON() }));
    window.ready = disk.whenSynced;
    // y-indexeddb merges its updates a second after the last.
    const saved = () => new Promise((done) => setTimeout(done, 2000));
    const insert = (cards) => list.push(cards.map((card) => new Y.Map(Object.entries(card))));
    const rename = (at, title) => list.get(at).set('title', title);`,
});

const HTML = `<!doctype html><link rel="icon" href="data:,"><div id="root"></div>
  <script>window.mark = (name) => { const request = new XMLHttpRequest(); request.open('POST', '/' + name, false); request.send(); }; mark('begin');</script>
  <script type="module" src="stdin.js"></script>`;

/** The time on a CPU of each renderer's main thread below a process, in ms. @param {number} pid @returns {number} */
function rendererCpuMs(pid) {
  try {
    const read = (/** @type {string} */ path) => readFileSync(`/proc/${pid}/${path}`, 'utf8');
    const own = read('cmdline').includes('--type=renderer') ? parseInt(read('schedstat')) / 1e6 : 0;
    return children(pid).reduce((sum, child) => sum + rendererCpuMs(child), own);
  } catch {
    return 0; // It has ended.
  }
}

const home = mkdtempSync(join(tmpdir(), 'hearsay-start-'));
const flags = ['--host', '127.0.0.1', '--port', '0', '--store', '256MB', '--dir', home, '--json'];
const relay = spawn(process.execPath, [`${bench}../dist/cli/bin.js`, 'relay', ...flags], {
  stdio: ['ignore', 'pipe', 'ignore'],
});
process.on('exit', () => (relay.kill('SIGKILL'), rmSync(home, { recursive: true, force: true, maxRetries: 5 })));
const relayUrl = JSON.parse(String(await once(relay.stdout, 'data'))).url;

/** @type {Map<string, string>} */
const files = new Map();
const server = createServer(({ method, url = '' }, response) => {
  if (method === 'POST') return void (server.emit(url, rendererCpuMs(process.pid)), response.end());
  if (url.endsWith('/')) return void response.setHeader('Content-Type', 'text/html').end(HTML);
  response.writeHead(200, { 'Content-Type': 'text/javascript', 'Cache-Control': 'max-age=31536000, immutable' });
  response.end(files.get(url));
});
new WebSocketServer({ server }).on('connection', setupWSConnection);
await once(server.listen(0, '127.0.0.1'), 'listening');
const host = `127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (server.address()).port}`;

const stores = storesOf(relayUrl, `ws://${host}`);
for (const [name, store] of Object.entries(stores)) {
  const { outputFiles } = await build({
    stdin: { contents: store + PAGE, resolveDir: bench },
    // The built package, as a user's bundler gets it.
    alias: { hearsay: 'hearsay' },
    absWorkingDir: join(bench, '..'),
    tsconfigRaw: '{}',
    bundle: true,
    splitting: true,
    minify: true,
    format: 'esm',
    outdir: `/${name}`,
    write: false,
  });
  for (const { path, text } of outputFiles) files.set(path, text);
}

const browser = await openChromium();
if (browser === undefined) throw new Error('No Chromium starts on this machine.');
/** @type {Record<string, number[]>} */
const times = { hearsay: [], yjs: [] };
for (const name of Object.keys(stores)) {
  const tab = await browser.open(`http://${host}/${name}/`);
  await tab.run(() => Reflect.get(globalThis, 'fill')());
  await tab.close();
}
for (let visit = -WARM_VISITS; visit < VISITS; visit += 1)
  for (const name of visit % 2 === 0 ? ['hearsay', 'yjs'] : ['yjs', 'hearsay']) {
    await sleep(500); // The last tab's process ends.
    const marks = Promise.all([once(server, '/begin'), once(server, '/shown')]);
    const tab = await browser.open(`http://${host}/${name}/`);
    const [[begin], [shown]] = await marks;
    if (visit >= 0) times[name]?.push(shown - begin);
    await tab.run(async () => void (await Reflect.get(globalThis, 'ready')));
    await tab.close();
  }
await browser.close();

for (const [name, all] of Object.entries(times))
  process.stdout.write(`${name}: ${median(all).toFixed(0)} ms, the median of ${all.map(Math.round).join(', ')}\n`);
process.stdout.write(`hearsay / yjs: ${(median(times['hearsay'] ?? []) / median(times['yjs'] ?? [])).toFixed(2)}\n`);
process.exit(0);
