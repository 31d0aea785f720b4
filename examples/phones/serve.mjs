// Runs a relay, and serves the stage and its three phones, all on loopback. It builds them from the checkout's sources,
// so it needs no current `dist`.
import { spawn } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { basename } from 'node:path';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { buildSite } from '../lend/build.mjs';
import { host } from '../lend/host.mjs';

const here = (path) => fileURLToPath(new URL(path, import.meta.url));
const root = here('../../');

export async function servePhones(port) {
  const relay = await startRelay();
  const site = await buildPhone(relay);
  // A port of its own gives each phone an origin, and so its own storage.
  const origins = { Ann: await host(site, 0), Bob: await host(site, 0), Cat: await host(site, 0) };
  const stage = await buildStage(origins, relay);
  const url = await host(stage, port).catch((error) => {
    if (!['EADDRINUSE', 'EACCES'].includes(error.code)) throw error;
    console.log(`Port ${port} is not free, so this run takes another.`);
    return host(stage, 0);
  });
  console.log(`\nOpen ${url} to see the three phones. Ctrl-C ends them.`);
}

/** This process ends with the relay, and then deletes the relay's data. @returns the relay's URL */
async function startRelay() {
  let relay;
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => (relay === undefined ? process.exit(0) : relay.kill('SIGKILL')));
  mkdirSync(`${root}build`, { recursive: true });
  const folder = mkdtempSync(`${root}build/phones-`);
  process.on('exit', () => {
    relay?.kill('SIGKILL');
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  });
  await build({
    entryPoints: [`${root}src/tools/cli/bin.ts`],
    tsconfig: `${root}config/tsconfig.build.json`,
    outdir: folder,
    bundle: true,
    packages: 'external',
    platform: 'node',
    target: 'node26',
    format: 'esm',
    logLevel: 'error',
  });
  const flags = ['--json', '--host', '127.0.0.1', '--port', '0', '--store', '256MB', '--dir', `${folder}/relay`];
  // The user's shell may name the seed or the database of a real relay.
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('HEARSAY_')));
  env.HEARSAY_SEED = randomBytes(32).toString('hex');
  relay = spawn(process.execPath, [`${folder}/bin.js`, 'relay', ...flags], {
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  relay.on('exit', (code, signal) => {
    // A terminal sends Ctrl-C to the relay, too.
    const wasStopped = relay.killed || code === 0 || signal === 'SIGINT';
    if (!wasStopped) console.error(`The relay has ended with ${signal ?? `code ${code}`}.`);
    process.exit(wasStopped ? 0 : 1);
  });
  const line = await new Promise((resolve) => createInterface({ input: relay.stdout }).once('line', resolve));
  return JSON.parse(line).url;
}

async function buildPhone(relay) {
  const files = await buildSite(relay, {
    entryPoints: { page: here('phone.ts') },
    alias: { hearsay: `${root}src/index.ts`, 'hearsay/react': `${root}src/integrations/react.ts` },
    tsconfig: `${root}config/tsconfig.browser.json`,
    loader: { '.woff2': 'file' },
  });
  // Lend's own worker would go on serving the page to whichever program gets this port next.
  return files.set('service-worker.js', 'self.onactivate = () => self.registration.unregister();');
}

async function buildStage(origins, relay) {
  // With this run's relay in it, a visitor can run the program as the stage shows it.
  const code = readFileSync(here('shelf.mjs'), 'utf8').replace('wss://relay.example', relay);
  const run = randomUUID();
  const { outputFiles } = await build({
    entryPoints: { stage: here('Stage.tsx') },
    define: {
      CODE: JSON.stringify(code),
      ORIGINS: JSON.stringify(origins),
      RUN: JSON.stringify(run),
      'process.env.NODE_ENV': '"production"',
    },
    loader: { '.woff2': 'file' },
    jsx: 'automatic',
    format: 'esm',
    bundle: true,
    outdir: here('.'),
    write: false,
    tsconfigRaw: {},
  });
  // It stays open, so that the stage notices the end of this run, and the start of the next.
  const tellRun = (response) =>
    response.writeHead(200, { 'Content-Type': 'text/event-stream' }).write(`retry: 1000\ndata: ${run}\n\n`);
  return new Map([
    ...outputFiles.map(({ path, contents }) => [basename(path), contents]),
    ['index.html', readFileSync(here('index.html'))],
    ['icon.svg', readFileSync(here('../lend/public/icon.svg'))],
    ['run', tellRun],
  ]);
}
