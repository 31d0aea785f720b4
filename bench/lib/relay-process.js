/** Runs `hearsay relay --store` in a process of its own. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { treeCpuMs } from './machine.js';
import { SEED } from './relay-user.js';

/**
 * @param {string[]} place the flag and the value that name its store
 * @param {string} [checkout] another build
 */
export async function startRelay(place, checkout = fileURLToPath(new URL('../..', import.meta.url))) {
  const bin = join(checkout, 'dist/cli/bin.js');
  const args = ['relay', '--host', '127.0.0.1', '--port', '0', '--json', '--store', '20GB', ...place];
  const env = { ...process.env, HEARSAY_SEED: SEED.toString('hex') };
  const child = spawn(process.execPath, [bin, ...args], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  const [line] = await once(child.stdout, 'data');
  child.stdout.resume();
  const { url } = JSON.parse(String(line).split('\n')[0] ?? '');
  return { url, cpuMs: () => treeCpuMs(Number(child.pid)), stop: () => (child.kill(), once(child, 'exit')) };
}
