/**
 * Measures `hearsay relay` with its default limits, on Linux. npm run bench -- relay [users]
 *
 * The users are whole nodes in circles of six friends, and all their links pass through the relay. They link, idle, and
 * then each makes one call. The script fails unless all pairs are linked and all calls arrive.
 */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { setTimeout as after } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Child } from '../lib/child.js';
import { treeCpuMs } from '../lib/machine.js';

/** @import { Circles } from '../lib/relay-circles.js' */

const SIZE = 6;
const PROCESSES = 4;
const IDLE_MS = 60_000;
const circles = Math.ceil(Number(process.argv[2] ?? 1_000) / SIZE);
const [users, pairs] = [circles * SIZE, (circles * SIZE * (SIZE - 1)) / 2];

const bin = fileURLToPath(new URL('../../dist/cli/bin.js', import.meta.url));
const relay = spawn(process.execPath, [bin, 'relay', '--host', '127.0.0.1', '--port', '0', '--json'], {
  env: { ...process.env, HEARSAY_SEED: randomBytes(32).toString('hex') },
  stdio: ['ignore', 'pipe', 'inherit'],
});
process.on('exit', () => relay.kill());
const { url, port } = JSON.parse(String(await once(createInterface(relay.stdout), 'line')));
const pid = Number(relay.pid);
/** @type {Child<Circles>[]} */
const workers = Array.from({ length: PROCESSES }, () => new Child(new URL('../lib/relay-circles.js', import.meta.url)));
const sum = (/** @type {number[]} */ counts) => counts.reduce((all, count) => all + count, 0);

let cpuMs = 0;
/** Prints the relay's CPU time since the last phase, and its memory. @param {string} phase */
async function report(phase) {
  const usedMs = treeCpuMs(pid) - cpuMs;
  cpuMs += usedMs;
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  const mib = (/** @type {string} */ name) => Math.round(Number(status.split(`${name}:`)[1]?.split('kB')[0]) / 1024);
  const counts = (await (await fetch(`http://127.0.0.1:${port}/health`)).text()).trim();
  console.log(`${phase}: ${usedMs / 1_000} s of CPU, RSS ${mib('VmRSS')} MiB, at most ${mib('VmHWM')} MiB. ${counts}`);
}

await report('started');
let begun = 0;
await Promise.all(
  workers.map(async (worker) => {
    while ((begun += 1) <= circles) await worker.ask('add', { url, size: SIZE });
  }),
);
await report(`${users} users have linked`);
await after(IDLE_MS);
await report(`${IDLE_MS / 1_000} s idle`);
const arrived = sum(await Promise.all(workers.map((worker) => worker.ask('call'))));
await report('one call of each user');
const { linked, lost } = (await Promise.all(workers.map((worker) => worker.ask('links')))).reduce((all, one) => ({
  linked: all.linked + one.linked,
  lost: all.lost + one.lost,
}));
console.log(
  `${linked} of ${pairs} pairs are linked, and ${lost} links broke. ${arrived} of ${2 * pairs} calls arrived.`,
);
await Promise.all(workers.map((worker) => worker.end()));
process.exit(linked === pairs && arrived === 2 * pairs ? 0 : 1);
