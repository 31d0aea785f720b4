/** The relay and the page of one checkout. The ports are fixed, since a saved world holds them. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { basename, extname } from 'node:path';
import process from 'node:process';
import { build } from 'esbuild';

export const PORTS = { page: 17_810, proxy: 17_811, relay: 17_812 };
export const PAGE_URL = `http://127.0.0.1:${PORTS.page}`;
export const RELAY_URL = `ws://127.0.0.1:${PORTS.proxy}`;

/** @type {Record<string, string>} */
const TYPES = { '.js': 'text/javascript', '.css': 'text/css' };

/** Follows lend.ts. A visit is done once the expected offers are drawn, and the status allows closing. */
const WATCH = `{
  globalThis.lend = { tab, app };
  const expected = Number(new URLSearchParams(location.search).get('offers'));
  let isDrawn = false;
  const review = () => {
    const { isSyncing, isKeeperAway, unconfirmed } = app.status;
    const isDone = isDrawn && !isSyncing && !isKeeperAway && unconfirmed === 0;
    if (isDone && !globalThis.isDone) step('done');
    globalThis.isDone = isDone;
  };
  app.status$.subscribe(review);
  app.ready.then(() => app.items$('offer').subscribe(({ length }) => {
    if (length >= expected) requestAnimationFrame(() => setTimeout(() => review((isDrawn = true))));
  }));
}`;

/** @param {string} checkout @param {string} dir */
export async function startRelay(checkout, dir) {
  const flags = ['--host', '127.0.0.1', '--port', `${PORTS.relay}`, '--store', '16GB', '--json', '--dir', dir];
  const child = spawn(process.execPath, [`${checkout}/dist/cli/bin.js`, 'relay', ...flags], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const kill = () => child.kill();
  process.on('exit', kill);
  const ended = once(child, 'exit').then(() => process.off('exit', kill));
  const failed = ended.then(() => Promise.reject(new Error('The relay has ended.')));
  await Promise.race([once(child.stdout.resume(), 'data'), failed]);
  return { pid: child.pid ?? NaN, stop: () => (kill(), ended) };
}

/**
 * Serves examples/lend. Without screens, that is its lend.ts alone.
 * @param {string} checkout
 * @param {{ hasScreens: boolean, minify: boolean, limits: object }} options
 */
export async function servePage(checkout, { hasScreens, minify, limits }) {
  const lend = `${checkout}/examples/lend`;
  /** @param {{ path: string }} file */
  const watched = ({ path }) => ({
    contents: readFileSync(path, 'utf8').replace('outbox: true', `$&, limits: ${JSON.stringify(limits)}`) + WATCH,
    loader: /** @type {const} */ ('ts'),
  });
  const { outputFiles } = await build({
    entryPoints: { page: `${lend}/src/${hasScreens ? 'main.tsx' : 'lend.ts'}` },
    define: { RELAY: JSON.stringify(RELAY_URL), 'process.env.NODE_ENV': '"production"' },
    plugins: [{ name: 'watch', setup: (bundler) => bundler.onLoad({ filter: /lend\.ts$/ }, watched) }],
    jsx: 'automatic',
    format: 'esm',
    bundle: true,
    splitting: true,
    minify,
    outdir: 'out',
    write: false,
    tsconfigRaw: {},
    logLevel: 'error',
  });
  const files = new Map(outputFiles.map(({ path, text }) => [`/${basename(path)}`, text]));
  files.set('/', readFileSync(`${lend}/public/index.html`, 'utf8')).set('/blank', '<p>');
  const server = createServer(({ url = '' }, response) => {
    const { pathname } = new URL(url, PAGE_URL);
    response.writeHead(files.has(pathname) ? 200 : 404, { 'content-type': TYPES[extname(pathname)] ?? 'text/html' });
    response.end(files.get(pathname));
  });
  await once(server.listen(PORTS.page, '127.0.0.1'), 'listening');
  return { stop: () => server.close().closeAllConnections() };
}
