/** Starts `hearsay relay` in a process of its own, on loopback. */
import { freePort } from '../../../bench/lib/free-port.js';
import { spawnModule, type Running } from '../../support/child.ts';

export const SEED: string = '5e'.repeat(32);

export interface Counts {
  readonly users: number;
  readonly circuits: number;
  readonly refused: Readonly<Record<string, number>>;
}

export interface Relay extends Running {
  readonly id: string;
  readonly port: number;
  readonly url: string;
  counts(): Promise<Counts>;
  statusOf(path: string): Promise<number>;
  /** Needs `--metrics-port`. */
  metrics(): Promise<string>;
}

export function spawnRelay(args: readonly string[], env: NodeJS.ProcessEnv = {}): Running {
  return spawnModule('src/tools/cli/bin.js', ['relay', '--host', '127.0.0.1', ...args], undefined, {
    PORT: '0',
    ...env,
  });
}

/** Its port is reserved, so that a test can start another relay there. */
export async function startRelay(args: readonly string[] = [], env?: NodeJS.ProcessEnv): Promise<Relay> {
  const running = spawnRelay(['--json', ...args], { PORT: String(await freePort()), ...env });
  const { id, port, url, metricsPort } = JSON.parse(await running.line()) as Relay & { metricsPort?: number };
  const counts = async (): Promise<Counts> =>
    (await fetch(`http://127.0.0.1:${port}/health`)).json() as Promise<Counts>;
  const statusOf = async (path: string): Promise<number> => (await fetch(`http://127.0.0.1:${port}${path}`)).status;
  const metrics = async (): Promise<string> => (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
  return Object.assign(running, { id, port, url, counts, statusOf, metrics });
}
