/**
 * Measures the CPU time of a visit with an outbox, in which a node reads one line of each absent friend, sends one, and
 * closes once its status allows that:
 *
 *     npm run bench -- visit-cpu [--baseline <a built checkout>] [--friends 150] [--turns 15]
 *
 * Each build has its own directories and `hearsay relay`. Each visit is a new process on a copy of the same
 * directories, and counts from `createNode` to the end of `close`. The builds take turns.
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs, promisify } from 'node:util';
import { importBuild } from '../lib/baseline.js';
import { freePort } from '../lib/free-port.js';
import { spread } from '../lib/statistics.js';

/** @typedef {{ checkout: string, home: string, port: number }} Setup */

const { values: flags } = parseArgs({
  options: {
    baseline: { type: 'string' },
    friends: { type: 'string', default: '150' },
    turns: { type: 'string', default: '15' },
    /** For the measured process: its `Setup`, as JSON. */
    visitor: { type: 'string' },
  },
});
const friends = Array.from({ length: Number(flags.friends) }, (_, count) => `friend-${count}`);
const TIMEOUT_MS = 120_000;

/** @param {() => boolean} condition */
async function until(condition) {
  for (const end = Date.now() + TIMEOUT_MS; !condition(); await sleep(20))
    if (Date.now() > end) throw new Error(`Timed out: ${String(condition)}`);
}

/** @param {Setup} setup @param {string} name */
async function open({ checkout, home, port }, name) {
  /** @type {typeof import('hearsay')} */
  const { createNode, defineMarks, withGossip } = await importBuild(checkout);
  const options = { dir: join(home, name), direct: false, keepers: [`ws://127.0.0.1:${port}`], outbox: true };
  const node = await createNode({ ...options, listen: false });
  const app = await node.run('chat', withGossip({}, { marks: defineMarks({ line: String }) }));
  let received = 0;
  app.received$.subscribe(() => (received += 1));
  const leave = async () => {
    await until(() => app.status.unconfirmed === 0 && !app.status.isSyncing && !app.status.isKeeperAway);
    await node.close();
  };
  return { node, app, leave, received: () => received };
}

/** Leaves one line of each friend at the relay. @param {Setup} setup */
async function prepare(setup) {
  const visitor = await open(setup, 'visitor');
  for (const name of friends) {
    const friend = await open(setup, name);
    await visitor.node.pals.redeem(await friend.node.pals.invite());
    await friend.leave();
  }
  await visitor.leave();
  for (const name of friends) {
    const friend = await open(setup, name);
    await friend.app.publish('line', `from ${name}`);
    await friend.leave();
  }
}

/** @param {Setup} setup @returns {Promise<number>} CPU ms */
async function visit(setup) {
  await importBuild(setup.checkout);
  const before = process.cpuUsage();
  const { app, leave, received } = await open(setup, 'visitor');
  await until(() => received() === friends.length);
  await app.publish('line', 'from the visitor');
  await leave();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

/** @template T @param {Setup} setup @param {() => Promise<T>} work */
async function withRelay({ checkout, home, port }, work) {
  const command = ['relay', '--host', '127.0.0.1', '--port', String(port), '--store', '100MB', '--json'];
  const relay = spawn(process.execPath, [join(checkout, 'dist/cli/bin.js'), ...command, '--dir', join(home, 'relay')], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(relay, 'exit');
  try {
    await Promise.race([once(relay.stdout.resume(), 'data'), ended]);
    if (relay.exitCode !== null) throw new Error('The relay did not start.');
    return await work();
  } finally {
    relay.kill();
    await ended;
  }
}

/** @param {Setup} prepared */
async function measure(prepared) {
  const setup = { ...prepared, home: mkdtempSync(`${prepared.home}-`) };
  for (const name of ['visitor', 'relay'])
    cpSync(join(prepared.home, name), join(setup.home, name), { recursive: true });
  const args = [fileURLToPath(import.meta.url), '--friends', flags.friends, '--visitor', JSON.stringify(setup)];
  const { stdout } = await withRelay(setup, () => promisify(execFile)(process.execPath, args));
  return Number(stdout);
}

async function compare() {
  const scratch = mkdtempSync(join(tmpdir(), 'hearsay-visit-cpu-'));
  try {
    const checkouts = [fileURLToPath(new URL('../..', import.meta.url)), flags.baseline ?? []].flat();
    const builds = await Promise.all(
      checkouts.map(async (checkout) => {
        const setup = {
          checkout: resolve(checkout),
          home: mkdtempSync(join(scratch, 'build-')),
          port: await freePort(),
        };
        await withRelay(setup, () => prepare(setup));
        return { setup, cpuMs: /** @type {number[]} */ ([]) };
      }),
    );
    for (let turn = 0; turn < Number(flags.turns); turn += 1)
      for (const { setup, cpuMs } of builds) cpuMs.push(await measure(setup));
    const [ours = [], baseline] = builds.map(({ cpuMs }) => cpuMs);
    console.log(`this build: ${spread(ours)} ms of CPU`);
    if (baseline === undefined) return;
    const ratios = ours.map((cpuMs, turn) => cpuMs / Number(baseline[turn]));
    console.log(`baseline: ${spread(baseline)} ms of CPU\nratio: ${spread(ratios, 2)}`);
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

if (flags.visitor === undefined) await compare();
else console.log(String(await visit(JSON.parse(flags.visitor))));
