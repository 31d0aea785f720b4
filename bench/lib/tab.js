/** A Chromium tab with an empty profile, which runs one bundled script. */
import { createServer } from 'node:http';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { children, treeCpuMs, treePeakMib } from './machine.js';

/** @import { Browser } from '../../test/browser/chromium.ts' */

const root = fileURLToPath(new URL('../..', import.meta.url));

const DOCUMENT = '<!doctype html><script type="module" src="/stdin.js"></script>';

/** @returns {Promise<Browser | undefined>} `undefined` if no Chromium starts here */
export async function openChromium() {
  const { chromium, openBrowser } = await driver();
  return chromium && openBrowser(chromium);
}

async function driver() {
  const path = `${root}build/bench/chromium.js`;
  await build({
    entryPoints: [`${root}test/browser/chromium.ts`],
    bundle: true,
    packages: 'external',
    platform: 'node',
    target: 'node26',
    format: 'esm',
    outfile: path,
    logLevel: 'error',
  });
  const { findChromium, openBrowser } = await import(path);
  return { chromium: await findChromium(), openBrowser };
}

/**
 * @param {string} script the source of the page. Its imports start at the root of the checkout.
 * @param {{ minify?: boolean, checkout?: string | undefined }} [options] `checkout` has the sources of hearsay
 * @returns `undefined` if no Chromium starts here
 */
export async function openTab(script, { minify = true, checkout = root } = {}) {
  const { chromium, openBrowser } = await driver();
  if (chromium === undefined) return undefined;
  const { outputFiles } = await build({
    stdin: { contents: script, resolveDir: root },
    tsconfig: resolve(checkout, 'config/tsconfig.browser.json'),
    alias: {
      hearsay: resolve(checkout, 'src/index.ts'),
      'hearsay/stores': resolve(checkout, 'src/integrations/stores/index.ts'),
    },
    bundle: true,
    minify,
    outdir: '/',
    loader: { '.wasm': 'file' },
    format: 'esm',
    write: false,
  });
  const server = createServer(({ url }, response) => {
    const file = outputFiles.find(({ path }) => path === url);
    const type = file === undefined ? 'text/html' : url?.endsWith('.wasm') ? 'application/wasm' : 'text/javascript';
    response.writeHead(200, { 'Content-Type': type }).end(file?.contents ?? DOCUMENT);
  });
  await new Promise((done) => server.listen(0, '127.0.0.1', () => done(undefined)));
  const others = children();
  /** @type {Browser} */
  const browser = await openBrowser(chromium);
  const [pid = NaN] = children().filter((child) => !others.includes(child));
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  const tab = await browser.open(`http://127.0.0.1:${port}/`);
  /** Calls a function of the page. @param {string} name @param {unknown[]} given @returns {Promise<any>} */
  const call = (name, ...given) =>
    tab.run((/** @type {string} */ work, args) => Reflect.get(globalThis, work)(...args), name, given);
  return {
    call,
    startProfiler: () => tab.startProfiler(),
    /** The CPU time of all processes of the browser so far. NaN outside of Linux. */
    cpuMs: () => treeCpuMs(pid),
    /** The highest resident size that any of them has had. NaN outside of Linux. */
    peakMib: () => treePeakMib(pid),
    async close() {
      await browser.close();
      server.close();
      server.closeAllConnections();
    },
  };
}
