/**
 * Measures how the cost of `hearsay relay --store` depends on what it holds, on Linux. Release 0.5 only begins the
 * directories, which this release converts:
 *
 *     npm run bench -- relay-store --baseline <a built 0.5> [--postgres] [--cache <dir>] [start] [requests] [take-back]
 *
 * The first run fills the cache with 3 GB of directories, and prints what their conversion took.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { setTimeout as after } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { treeCpuMs } from '../lib/machine.js';
import { startPostgres } from '../lib/postgres.js';
import { fill, storeOf } from '../lib/relay-fills.js';
import { connectUser, SEED } from '../lib/relay-user.js';
import { median } from '../lib/statistics.js';
import { built } from '../lib/built.js';

const { systemClock } = await built('base/clock');
const { nodeLimits } = await built('base/limits');
const { EmbeddedDatabase } = await built('extensions/keepers/server/open/storage/embedded-database');
const { pagesOf, under } = await built('store/keeper/keeper-database');
const { openStore } = await built('store/open-store');
const { PURGE_DELAY_MS } = await built('store/purge/purger');
const { PostgresDatabase } = await built('tools/cli/relay/postgres/postgres-database');

/** @import { Shape } from '../lib/relay-fills.js' */
/** @typedef {'0.5' | 'embedded' | 'PostgreSQL'} System */

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    baseline: { type: 'string', default: '' },
    postgres: { type: 'boolean' },
    cache: { type: 'string', default: join(tmpdir(), 'hearsay-relay-fills') },
  },
});
if (flags.baseline === '') throw new Error('Name a built checkout of release 0.5 with --baseline.');
const STARTS = {
  empty: { families: 0, items: 300, bytes: 450 },
  '100,000 small families': { families: 100_000, items: 4, bytes: 450 },
  '2,070,000 items': { families: 6_900, items: 300, bytes: 450 },
};
const USERS = 8;
const ROUNDS = 5;
/** In one round, each user visits this many families, and uploads `UPLOADS` times to each. */
const VISITS = 120;
const UPLOADS = 2;

mkdirSync(flags.cache, { recursive: true });
const scratch = mkdtempSync(join(flags.cache, 'run-'));
/** @type {import('node:child_process').ChildProcess[]} */
const children = [];
process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL');
  rmSync(scratch, { recursive: true, force: true, maxRetries: 3 });
});

/** @param {System} system @param {string} place a directory, or the URL of a database */
async function startRelay(system, place) {
  const root = system === '0.5' ? flags.baseline : fileURLToPath(new URL('../..', import.meta.url));
  const args = ['relay', '--host', '127.0.0.1', '--port', '0', '--json', '--store', '200GB'];
  const child = spawn(
    process.execPath,
    [join(root, 'dist/cli/bin.js'), ...args, system === 'PostgreSQL' ? '--database' : '--dir', place],
    {
      env: { ...process.env, HEARSAY_SEED: SEED.toString('hex') },
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  );
  children.push(child);
  const read = (/** @type {string} */ file, /** @type {string} */ name) =>
    parseInt(readFileSync(`/proc/${child.pid}/${file}`, 'utf8').split(`${name}:`)[1] ?? '');
  const cpuMs = () => treeCpuMs(Number(child.pid));
  /** @type {number} */
  const port = await new Promise((resolve, reject) => {
    createInterface(child.stdout).on('line', (line) => JSON.parse(line).port && resolve(JSON.parse(line).port));
    child.once('exit', () => reject(new Error('The relay did not start.')));
  });
  /** Waits for compactions, purges and the daily cleanup. */
  const settle = async () => {
    for (let before = -Infinity; cpuMs() - before > 10; await after(2_000)) before = cpuMs();
  };
  const stop = async () => child.kill() && (await once(child, 'exit'));
  return { port, cpuMs, settle, stop, mib: () => read('status', 'RssAnon') >> 10, written: () => read('io', 'wchar') };
}

/** @param {string} dir */
function copyOf(dir) {
  const copy = mkdtempSync(join(scratch, 'dir-'));
  cpSync(dir, copy, { recursive: true });
  return copy;
}

/** @param {System} system @param {Shape} shape @returns {Promise<string>} a directory in the cache */
async function filled(system, shape) {
  const cached = join(flags.cache, [system, ...Object.values(shape)].join('-'));
  if (existsSync(cached)) return cached;
  const dir = system === '0.5' ? mkdtempSync(join(scratch, 'dir-')) : copyOf(await filled('0.5', shape));
  const relay = await startRelay(system, dir);
  if (system !== '0.5') console.log(`conversion of ${JSON.stringify(shape)}: ${relay.cpuMs()} ms, ${relay.mib()} MiB`);
  await relay.settle();
  await relay.stop();
  if (system === '0.5') await fill(dir, shape);
  renameSync(dir, cached);
  return cached;
}

/** Loads the records in bulk, which is faster than an import. @param {string} dir */
async function postgresWith(dir) {
  const server = await startPostgres();
  const target = await PostgresDatabase.open(server.url);
  const store = await openStore({ dir }, nodeLimits(), Date.now);
  const source = new EmbeddedDatabase(store.direct, systemClock);
  for await (const puts of pagesOf(source, under(''))) await target.commit({ guard: 'none', was: undefined, puts });
  for (const one of [source, store, target]) await one.close();
  return server;
}

/** @param {readonly number[]} values @param {number} digits */
function spread(values, digits) {
  const [middle, least, most] = [median(values), Math.min(...values), Math.max(...values)].map((n) =>
    n.toFixed(digits),
  );
  return `${middle} (${least}–${most})`;
}

async function start() {
  for (const [name, shape] of Object.entries(STARTS)) {
    const dir = await filled('embedded', shape);
    const [cpu, ram] = /** @type {[number[], number[]]} */ ([[], []]);
    for (let round = 0; round < ROUNDS; round += 1) {
      const relay = await startRelay('embedded', dir);
      cpu.push(relay.cpuMs());
      ram.push(relay.mib());
      await relay.stop();
    }
    console.log(`start, ${name}: ${spread(cpu, 0)} ms, ${spread(ram, 0)} MiB`);
  }
}

/** @param {System} system @param {number} families */
async function busyRelay(system, families) {
  const dir = copyOf(await filled('embedded', { families, items: 4, bytes: 450 }));
  const server = system === 'PostgreSQL' ? await postgresWith(dir) : undefined;
  const relay = await startRelay(system, server?.url ?? dir);
  await relay.settle();
  const users = await Promise.all(Array.from({ length: USERS }, () => connectUser(relay.port)));
  const cpuMs = () => relay.cpuMs() + (server === undefined ? 0 : treeCpuMs(server.pid));
  let family = 0;
  /** @param {(typeof users)[number]} user */
  const visitAll = async (user) => {
    const visits = [];
    while (visits.length < VISITS) visits.push(await user.visit(storeOf((family += 1) % families)));
    return visits;
  };
  /** @param {Awaited<ReturnType<typeof visitAll>>} visits */
  const uploadAll = async (visits) => {
    for (let i = 0; i < UPLOADS; i += 1) for (const { upload } of visits) await upload();
  };
  /** Includes the work that the requests defer. @param {() => Promise<unknown>} round */
  const msEach = async (round) => {
    await round();
    await relay.settle();
    const before = cpuMs();
    for (let i = 0; i < ROUNDS; i += 1) await round();
    await relay.settle();
    return (cpuMs() - before) / (ROUNDS * USERS * VISITS);
  };
  const visitMs = await msEach(async () => {
    for (const { leave } of (await Promise.all(users.map(visitAll))).flat()) leave();
  });
  const followed = await Promise.all(users.map(visitAll));
  const uploadMs = (await msEach(() => Promise.all(followed.map(uploadAll)))) / UPLOADS;
  console.log(
    `${system}, ${families} families: a visit ${visitMs.toFixed(2)} ms, an upload ${uploadMs.toFixed(2)} ms, ${relay.mib()} MiB`,
  );
  await Promise.all(users.map((user) => user.close()));
  await relay.stop();
  await server?.stop();
}

async function requests() {
  for (const families of [1_000, 100_000]) await busyRelay('embedded', families);
  if (flags.postgres) for (const families of [1_000, 100_000]) await busyRelay('PostgreSQL', families);
}

async function takeBacks() {
  const dir = copyOf(await filled('embedded', { families: 100, items: 32, bytes: 32_000 }));
  const relay = await startRelay('embedded', dir);
  const user = await connectUser(relay.port);
  const written = [];
  for (let family = 0; family < ROUNDS; family += 1) {
    const { upload, takeBack } = await user.visit(storeOf(family));
    await upload();
    const before = relay.written();
    await takeBack();
    await after(PURGE_DELAY_MS);
    await relay.settle();
    written.push((relay.written() - before) / 1e6);
  }
  console.log(`a take-back beside 100 MB: ${spread(written, 1)} MB written`);
  await user.close();
  await relay.stop();
}

for (const [name, measure] of Object.entries({ start, requests, 'take-back': takeBacks }))
  if (positionals.length === 0 || positionals.includes(name)) await measure();
