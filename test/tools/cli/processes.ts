/** Starts the real command in real processes, which connect over local sockets. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect } from '@jest/globals';
import { spawnModule, type Running } from '../../support/child.ts';

/** Removed after the tests of the file. */
export const directory: string = mkdtempSync(join(tmpdir(), 'hearsay-up-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

let made = 0;
/** A directory for one node. */
export function newDir(): string {
  made += 1;
  return join(directory, `n${made}`);
}

/** Creates a file. */
export function file(name: string, text: string): string {
  const path = join(directory, name);
  writeFileSync(path, text);
  return path;
}

/** A line of `hearsay up --json`. */
export interface UpEvent {
  readonly type: string;
  readonly text?: string;
  readonly peer?: string;
  readonly hops?: number;
}

/** A node in its own process. */
export interface Up extends Running {
  readonly id: string;
  /** `ws://localhost:<port>` */
  readonly address: string;
  readonly dir: string;
  /** The next matching line of its output. */
  tells(fits: (event: UpEvent) => boolean): Promise<UpEvent>;
}

export function hearsay(...args: string[]): Running {
  return spawnModule('src/tools/cli/bin.js', args);
}

/** Starts a node without random messages, unless they are asked for. */
export async function up(...args: string[]): Promise<Up> {
  const process = hearsay(
    'up',
    '--json',
    ...(args.includes('-P') || args.includes('--stdin') ? [] : ['-P', '0']),
    ...args,
  );
  const { id, addresses, dir } = JSON.parse(await process.line()) as { id: string; addresses: string[]; dir: string };
  const tells = async (fits: (event: UpEvent) => boolean): Promise<UpEvent> =>
    JSON.parse(await process.line((line) => fits(JSON.parse(line) as UpEvent))) as UpEvent;
  return Object.assign(process, { id, address: (addresses[0] ?? '').replace(/#.*/, ''), dir, tells });
}

/** Interrupts nodes, and expects them to end cleanly. */
export async function end(...nodes: Running[]): Promise<void> {
  for (const node of nodes) node.process.kill('SIGINT');
  for (const node of nodes) expect(await node.ended).toEqual({ code: 0, signal: null });
}

/** Waits for a line on standard error. */
export async function complains(node: Running, text: RegExp): Promise<void> {
  while (!text.test(node.errors))
    await Promise.race([
      once(node.process.stderr!, 'data'),
      node.ended.then((ending) => Promise.reject(new Error(`ended with ${JSON.stringify(ending)}: ${node.errors}`))),
    ]);
}

export const hears =
  (text: string): ((event: UpEvent) => boolean) =>
  (event) =>
    event.type === 'heard' && event.text === text;
export const meets = (event: UpEvent): boolean => event.type === 'connected';
