/**
 * Two instances of `hearsay relay` on one PostgreSQL. npm run bench -- relay-failover [built 0.5 checkout]
 *
 * Uploads: at each instance, eight writers race those of the other for eight chains, and never repeat an upload. One
 * fault strikes in the middle. Then a new instance must have each confirmed item, in unforked chains.
 * Invitations: eight families each make a link and open it, through a round-robin balancer.
 * The script fails if this build loses an upload or an invitation.
 */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createNode, identityFromSeed } from '../../dist/index.js';
import { freePort } from '../lib/free-port.js';
import { startPostgres } from '../lib/postgres.js';
import { startRoundRobin } from '../lib/round-robin.js';

/** The build has no types for its internal modules. @param {string} path */
const internal = (path) => import(`../../dist/${path}.js`);
/** @type {typeof import('../../src/base/util/public-api-facade.ts')} */
const { implementationOf } = await internal('base/util/public-api-facade');
/** @type {typeof import('../../src/extensions/keepers/keeper-store-client.ts')} */
const { KeeperStoreClient } = await internal('extensions/keepers/keeper-store-client');
/** @type {typeof import('../../src/extensions/keepers/server/item-hash.ts')} */
const { hashOfItem } = await internal('extensions/keepers/server/item-hash');
/** @type {typeof import('../../src/runtime/host/broadcast-registry.ts')} */
const { topicOf } = await internal('runtime/host/broadcast-registry');

const FAMILIES = 8;
/** Confirmed uploads before the fault, and again after it. */
const UPLOADS = 1_000;
/** Longer than the time-out of a query. */
const FAULT_MS = 15_000;
const PATIENCE_MS = 60_000;
const CHAIN = 'c'.repeat(16);
const HASH_DIGITS = 32;

const seed = randomBytes(32);
const keeper = /** @type {any} */ (identityFromSeed(seed).id);
const home = mkdtempSync(join(tmpdir(), 'hearsay-failover-'));
const newDir = () => mkdtempSync(join(home, 'node-'));
const postgres = await startPostgres();
/** @type {(() => unknown)[]} */
const cleanups = [];

/** @param {string[]} flags @param {number} port */
async function startRelay(flags, port, root = fileURLToPath(new URL('../..', import.meta.url))) {
  const args = ['relay', '--host', '127.0.0.1', '--port', String(port), '--store', '2GB', ...flags];
  const child = spawn(process.execPath, [join(root, 'dist/cli/bin.js'), ...args], {
    env: { ...process.env, HEARSAY_SEED: seed.toString('hex'), TMPDIR: home },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  cleanups.push(() => child.kill('SIGKILL'));
  await once(createInterface(child.stdout), 'line', { signal: AbortSignal.timeout(PATIENCE_MS) });
  return { child, port };
}

async function startInstance(database = postgres.url) {
  const port = await freePort();
  return startRelay(['--database', database, '--instance-url', `ws://127.0.0.1:${port}`], port);
}

/** @param {number} port */
async function startUser(port) {
  const keepers = [`ws://127.0.0.1:${port}`];
  const node = await createNode({ dir: newDir(), listen: false, direct: false, storeForFriends: false, keepers });
  cleanups.push(() => node.close());
  return node;
}

async function cleanUp() {
  await Promise.all(cleanups.splice(0).map((cleanup) => cleanup()));
}

/** @param {() => boolean} holds */
async function until(holds) {
  const deadline = AbortSignal.timeout(PATIENCE_MS);
  while (!holds()) await sleep(10, undefined, { signal: deadline });
}

/**
 * A client of one chain. Each item begins with the hash of the one before.
 * @param {string} shelf @param {number} port
 */
async function openChain(shelf, port) {
  const { router } = /** @type {any} */ (implementationOf(await startUser(port))).dialling;
  const client = new KeeperStoreClient(router, topicOf('hearsay', 'hearsay/keeper'));
  /** @type {string | undefined} */
  let tip;
  client.follow(keeper, shelf, {
    linked() {},
    lost() {},
    refused() {},
    receivedState: ({ chains }) => (tip = chains[CHAIN]?.[1] ?? tip ?? ''),
  });
  await until(() => tip !== undefined);
  return {
    /** @returns the item's hash, if it was confirmed */
    async upload() {
      const after = tip ?? '';
      const item = new Uint8Array([...Buffer.from(after.padEnd(HASH_DIGITS)), ...randomBytes(400)]);
      const put = { shelf, chain: CHAIN, after, item, summary: item, mark: CHAIN, whole: 0 };
      const refused = await new Promise((done) => client.put(keeper, put, done));
      return refused === undefined ? hashOfItem(item) : undefined;
    },
    async *items() {
      for (let after = 0; ;) {
        /** @type {readonly Uint8Array[]} */
        const page = await new Promise((done) => client.read(keeper, shelf, CHAIN, after, done));
        if (page.length === 0) return;
        yield* page;
        after += page.length;
      }
    },
  };
}

/** @param {string[]} shelves */
async function readBack(shelves) {
  const { port } = await startInstance();
  const stored = new Set();
  let forks = 0;
  for (const shelf of shelves) {
    let tip = '';
    for await (const item of (await openChain(shelf, port)).items()) {
      if (Buffer.from(item).toString('latin1', 0, HASH_DIGITS).trim() !== tip) forks += 1;
      tip = hashOfItem(item);
      stored.add(tip);
    }
  }
  return { stored, forks };
}

/** @param {'killed' | 'frozen' | 'cut off' | 'database crashed'} fault */
async function uploads(fault) {
  const wire = await startRoundRobin([postgres.port]);
  cleanups.push(() => wire.close());
  const victim = await startInstance(postgres.url.replace(`:${postgres.port}/`, `:${wire.port}/`));
  const other = await startInstance();
  const { strike, heal } = {
    killed: { strike: () => victim.child.kill('SIGKILL'), heal: undefined },
    frozen: { strike: () => victim.child.kill('SIGSTOP'), heal: () => victim.child.kill('SIGCONT') },
    'cut off': { strike: wire.cut, heal: wire.heal },
    'database crashed': { strike: postgres.crash, heal: postgres.start },
  }[fault];
  const shelves = Array.from({ length: FAMILIES }, () => randomBytes(16).toString('hex'));
  /** @type {{ hash: string, port: number }[]} */
  const confirmed = [];
  let isWriting = true;
  const write = async (/** @type {string} */ shelf, /** @type {number} */ port) => {
    const chain = await openChain(shelf, port);
    for (; isWriting; await sleep(20)) {
      const hash = await chain.upload();
      if (hash !== undefined) confirmed.push({ hash, port });
    }
  };
  for (const shelf of shelves) for (const { port } of [victim, other]) void write(shelf, port);
  await until(() => confirmed.length >= UPLOADS);
  await strike();
  const before = confirmed.length;
  await sleep(FAULT_MS);
  const during = confirmed.length - before;
  await heal?.();
  if (heal !== undefined) await until(() => confirmed.slice(before + during).some(({ port }) => port === victim.port));
  await until(() => confirmed.length >= before + during + UPLOADS);
  isWriting = false;
  await cleanUp();
  const { stored, forks } = await readBack(shelves);
  const lost = confirmed.filter(({ hash }) => !stored.has(hash)).length;
  console.log(
    `${fault}: ${lost} of ${confirmed.length} confirmed uploads lost, ${forks} forks, ${during} confirmed during the fault`,
  );
  if (lost + forks > 0) process.exitCode = 1;
  await cleanUp();
}

/**
 * A personal link is opened after its maker has left. A one-time invite needs a circuit.
 * @param {number} port @param {boolean} isPersonal
 */
async function invite(port, isPersonal) {
  const ann = await startUser(port);
  const group = await ann.group('board');
  await group.send('milk');
  const link = await (isPersonal ? group.invite({ for: 'Bob' }) : group.invite());
  if (isPersonal) await ann.close();
  const joined = await (await startUser(port)).accept(link);
  await until(() => joined.history.some(({ data }) => data === 'milk'));
  return true;
}

/** @param {string} label @param {() => Promise<{ port: number }>} start @returns whether all worked */
async function invitations(label, start) {
  const balancer = await startRoundRobin([(await start()).port, (await start()).port]);
  cleanups.push(() => balancer.close());
  const count = async (/** @type {boolean} */ isPersonal) => {
    const attempts = Array.from({ length: FAMILIES }, () =>
      Promise.race([invite(balancer.port, isPersonal).catch(() => false), sleep(PATIENCE_MS, false, { ref: false })]),
    );
    return (await Promise.all(attempts)).filter(Boolean).length;
  };
  const [personal, oneTime] = await Promise.all([count(true), count(false)]);
  console.log(
    `${label}: ${personal} of ${FAMILIES} personal links and ${oneTime} of ${FAMILIES} one-time invites work`,
  );
  await cleanUp();
  return personal === FAMILIES && oneTime === FAMILIES;
}

try {
  const [baseline] = process.argv.slice(2);
  if (!(await invitations('round robin', startInstance))) process.exitCode = 1;
  if (baseline !== undefined)
    await invitations('round robin, baseline', async () => startRelay(['--dir', newDir()], await freePort(), baseline));
  for (const fault of /** @type {const} */ (['killed', 'frozen', 'cut off', 'database crashed'])) await uploads(fault);
} finally {
  await cleanUp();
  await postgres.stop();
  rmSync(home, { recursive: true, force: true });
}
