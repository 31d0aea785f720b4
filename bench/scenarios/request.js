/** Measures a request and its answer between two processes, beside what a server's author would pick instead. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { Child } from '../lib/child.js';
import { treeCpuMs } from '../lib/machine.js';
import { quantile } from '../lib/statistics.js';
import { temporaryFolder } from '../lib/temporary-folder.js';

/** @import { RequestEnd } from '../lib/request-end.js' */
/** @import { Fixture, Sample, Scenario } from '../lib/types.d.mts' */

const REQUESTS = 2_000;
/** So that the compiler has seen all code, the warm-up has this many times the requests of a repetition. */
const WARM_UP = 6;

async function startNats() {
  // Debian installs it in /usr/sbin.
  const env = { ...process.env, PATH: `${process.env['PATH']}:/usr/sbin` };
  const args = ['--addr', '127.0.0.1', '--port', '-1', '--jetstream', '--store_dir', temporaryFolder()];
  const server = spawn('nats-server', args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
  process.on('exit', () => server.kill());
  await once(server, 'spawn').catch(() =>
    Promise.reject(new Error('Install nats-server, from Debian or conda-forge.')),
  );
  for await (const line of createInterface(server.stderr)) {
    const [, address] = /client connections on (\S+)/.exec(line) ?? [];
    if (address === undefined) continue;
    server.stderr.resume();
    return { address, cpuMs: () => treeCpuMs(Number(server.pid)), stop: () => (server.kill(), once(server, 'exit')) };
  }
  throw new Error('nats-server has ended before it listened.');
}

/** @param {string} system @param {number} requests @param {string | undefined} profile */
async function startPair(system, requests, profile) {
  const nats = system === 'jetstream' ? await startNats() : undefined;
  /** @returns {Child<RequestEnd>} */
  const startEnd = () => new Child(new URL('../lib/request-end.js', import.meta.url), profile);
  const [answering, asking, broker] = [startEnd(), startEnd(), nats?.address ?? ''];
  const end = () => Promise.all([asking.end(), answering.end()]).then(async () => void (await nats?.stop()));
  const cpuMicros = async () =>
    (await asking.ask('cpuMicros')) + (await answering.ask('cpuMicros')) + 1_000 * (nats?.cpuMs() ?? 0);
  try {
    await asking.ask('start', { system, broker, offer: await answering.ask('start', { system, broker }) });
    await asking.ask('ask', WARM_UP * requests);
  } catch (error) {
    await end();
    throw error;
  }
  const measure = async () => {
    const before = await cpuMicros();
    const times = await asking.ask('ask', requests);
    const cpu = ((await cpuMicros()) - before) / requests;
    return { 'micros.p50': quantile(times, 0.5), 'micros.p99': quantile(times, 0.99), cpuMicros: cpu };
  };
  return { measure, end };
}

/** @type {Scenario<Fixture & { measure(): Promise<Sample> }>} */
export const scenario = {
  name: 'request',
  about:
    'One process sends a request of 100 bytes, another answers it, and then the next request follows. The time is that of both ways, and CPU that of both ends and any server. hearsay runs `handlers` with zod and an `audience`, and each end writes to its journal. `jetstream` is NATS with streams in files, and consumers that acknowledge each message. `socket.io` and `ws` store nothing. Only hearsay encrypts.',
  folder: 'none',
  systems: ['hearsay', 'jetstream', 'socket.io', 'ws'],
  headline: 'micros.p50',
  columns: [
    { name: 'micros.p50', title: 'p50 µs', digits: 0, spread: true },
    { name: 'micros.p99', title: 'p99 µs', digits: 0, spread: true },
    { name: 'cpuMicros', title: 'CPU µs', digits: 0, spread: true },
  ],
  settings: ({ messages = REQUESTS }) => [{ requests: messages }],
  prepare: (system, setting, { profile }) => startPair(system, Number(setting['requests']), profile),
  measure: (_system, _setting, _options, pair) => pair.measure(),
};
