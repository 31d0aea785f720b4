/**
 * What a node needs from its machine, as Node has it. `#platform` in package.json picks this file on Node and
 * browser.ts elsewhere.
 */
import { Resolver } from 'node:dns/promises';
import { closeSync, openSync } from 'node:fs';
import { devNull, hostname } from 'node:os';
import zlib from 'node:zlib';
import { HearsayError } from '../errors.ts';

export { Buffer } from 'node:buffer';
export { readSeed, writeSeed } from './seed-file.ts';
export { openPort } from './port-mapping.ts';
export { localHosts } from './network-interfaces.ts';
export { onWake } from './wake-detector.ts';

// Imported by name, it would end an old Node with a SyntaxError that explains nothing.
export const crc32: typeof zlib.crc32 = zlib.crc32;
if (typeof crc32 !== 'function')
  throw new HearsayError('HEARSAY_NOT_SUPPORTED', {
    field: 'node',
    message: `hearsay needs Node 20.19 or newer, and this is ${process.version}. Update Node.`,
  });

/** Whether a node here is a good place for what others want to keep. */
export const hasDurableStorage = true;

/** Whether on-demand code comes from this machine, so that loading it early costs no download. */
export const isCodeLocal = true;

/** A call that waits for the next turn of the event loop. */
export type Turn = NodeJS.Immediate;

/** Calls `run` in the next turn of the event loop, after the sockets were read. */
export const nextTurn: (run: () => void) => Turn = setImmediate;
export const cancelTurn: (turn: Turn | undefined) => void = clearImmediate;

/** What this device is called among those of its user. */
export function deviceName(): string {
  return hostname();
}

/** This is no web page. */
export function pageHost(): string | undefined {
  return undefined;
}

/** Nobody is asked before a dial. */
export function needsLocalNetworkPermission(): Promise<boolean> {
  return Promise.resolve(false);
}

/** What Node opens at once while it loads the code of a node (measured: between 96 and 128). */
const LOADER_FILE_DESCRIPTORS = 128;

/** @throws NodeJS.ErrnoException if the system has no room for the files of code that is to be loaded */
export function expectFileDescriptors(): void {
  const files: number[] = [];
  try {
    while (files.length < LOADER_FILE_DESCRIPTORS) files.push(openSync(devNull, 'r'));
  } catch (error) {
    if (/^E[MN]FILE$/.test((error as NodeJS.ErrnoException).code ?? '')) throw error;
  } finally {
    for (const file of files) closeSync(file);
  }
}

/** Node reads on-demand code from its own disk, so it prefetches nothing. */
export function prefetch(_load: () => unknown): void {
  return undefined;
}

/** Lets the process end while this timer waits. */
export function unref(timer: NodeJS.Timeout): NodeJS.Timeout {
  return timer.unref();
}

/** The TXT records of a name, each in pieces. Rejects if there are none. @param timeoutMs for one of two attempts */
export async function resolveTxt(
  name: string,
  signal: AbortSignal,
  timeoutMs: number,
): Promise<readonly (readonly string[])[]> {
  const resolver = new Resolver({ timeout: timeoutMs, tries: 2 });
  const cancel = (): void => resolver.cancel();
  signal.addEventListener('abort', cancel, { once: true });
  try {
    return await resolver.resolveTxt(name);
  } finally {
    // The signal lives as long as the node, so listeners would pile up.
    signal.removeEventListener('abort', cancel);
  }
}
