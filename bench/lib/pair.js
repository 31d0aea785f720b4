/** Starts the two ends of request-end.js, and a NATS server if the system needs one. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { Child } from './child.js';
import { treeCpuMs } from './machine.js';
import { durabilityOption } from './durability.js';
import { temporaryFolder } from './temporary-folder.js';

/** @import { RequestEnd } from './request-end.js' */

async function startNats() {
  // Debian installs it in /usr/sbin.
  const env = { ...process.env, PATH: `${process.env['PATH']}:/usr/sbin` };
  const folder = temporaryFolder();
  const config = join(folder, 'nats.conf');
  const interval = durabilityOption().durability === 'process' ? '' : 'sync_interval: always';
  writeFileSync(config, `jetstream { store_dir: ${JSON.stringify(folder)}\n${interval} }`);
  const args = ['--addr', '127.0.0.1', '--port', '-1', '--config', config];
  const server = spawn('nats-server', args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
  process.on('exit', () => server.kill());
  await once(server, 'spawn').catch(() => Promise.reject(new Error('Install nats-server 2.10 or later.')));
  for await (const line of createInterface(server.stderr)) {
    const [, address] = /client connections on (\S+)/.exec(line) ?? [];
    if (address === undefined) continue;
    server.stderr.resume();
    return { address, cpuMs: () => treeCpuMs(Number(server.pid)), stop: () => (server.kill(), once(server, 'exit')) };
  }
  throw new Error('nats-server has ended before it listened. `sync_interval` needs version 2.10.');
}

/**
 * @param {string} system
 * @param {boolean} answers whether each text gets an answer
 * @param {string | undefined} profile
 */
export async function startPair(system, answers, profile) {
  const nats = ['jetstream', 'nats'].includes(system) ? await startNats() : undefined;
  /** @returns {Child<RequestEnd>} */
  const startEnd = () => new Child(new URL('request-end.js', import.meta.url), profile);
  const [answering, asking] = [startEnd(), startEnd()];
  const end = () => Promise.all([asking.end(), answering.end()]).then(async () => void (await nats?.stop()));
  const cpuMicros = async () =>
    (await asking.ask('cpuMicros')) + (await answering.ask('cpuMicros')) + 1_000 * (nats?.cpuMs() ?? 0);
  const setup = { system, answers, broker: nats?.address ?? '' };
  try {
    await asking.ask('start', { ...setup, offer: await answering.ask('start', setup) });
  } catch (error) {
    await end();
    throw error;
  }
  return { asking, answering, cpuMicros, end };
}
