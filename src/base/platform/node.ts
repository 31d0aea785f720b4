/** The platform layer for Node. `#platform` in package.json picks this file on Node and browser.ts elsewhere. */
import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks';
import { Resolver } from 'node:dns/promises';
import { closeSync, openSync } from 'node:fs';
import { devNull, hostname } from 'node:os';
import zlib from 'node:zlib';
import { HearsayError } from '../errors.ts';
import type { AsyncContext } from './async-context.ts';

export { Buffer } from 'node:buffer';
export { absoluteDir } from './absolute-dir.ts';
export { readSeed, writeSeed } from './seed-file.ts';
export { openPort } from './nat-pmp-client.ts';
export { localHosts } from './network-interfaces.ts';
export { onWake } from './wake-detector.ts';

/** Bun and Deno name a version of Node, too, which says nothing about them. */
const isNode = !('bun' in process.versions || 'deno' in process.versions);
if (isNode && Number.parseInt(process.versions.node) < 26)
  throw new HearsayError('HEARSAY_NOT_SUPPORTED', {
    field: 'node',
    message: `hearsay needs Node 26 or newer, and this is ${process.version}. Update Node.`,
  });

// Not imported by name: an old Node would then fail with a SyntaxError, ahead of the message above.
export const crc32: typeof zlib.crc32 = zlib.crc32;

/** Whether this platform retains data reliably enough that a node acts as a keeper for friends by default. */
export const hasDurableStorage = true;

/** Always `false`: only browsers evict storage. */
export function isEvictable(): boolean {
  return false;
}

export function onEvictable(_run: () => void): () => void {
  return () => undefined;
}

/** Whether `onWake` reports each change of this device's network. */
export const seesNetworkChanges = true;

/** Whether lazily imported code comes from this machine, so that loading it early costs no download. */
export const isCodeLocal = true;

/** The handle of a callback that is scheduled for the next turn of the event loop. */
export type Turn = NodeJS.Immediate;

/** Calls `run` in the next turn of the event loop, after the sockets were read. */
export const nextTurn: (run: () => void) => Turn = setImmediate;
export const cancelTurn: (turn: Turn | undefined) => void = clearImmediate;

/** The default name of this device in its user's device list. */
export function deviceName(): string {
  return hostname();
}

/** Always `undefined`: a Node process is not a web page. */
export function pageHost(): string | undefined {
  return undefined;
}

/** Always `false`: only browsers prompt the user before a dial. */
export function needsLocalNetworkPermission(): Promise<boolean> {
  return Promise.resolve(false);
}

/** The file descriptors that Node opens at once while it loads hearsay's code (measured: between 96 and 128). */
const LOADER_FILE_DESCRIPTORS = 128;

/** Checks that enough file descriptors are free to load code. @throws NodeJS.ErrnoException `EMFILE` or `ENFILE` */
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

/** Does nothing: Node reads lazily imported code from its own disk, so a prefetch gains nothing. */
export function prefetch(_load: () => unknown): void {
  return undefined;
}

/** Lets the process end while this timer waits. */
export function unref(timer: NodeJS.Timeout): NodeJS.Timeout {
  return timer.unref();
}

/**
 * Resolves the TXT records of a name, each as the list of its strings. Rejects if there are none.
 * @param timeoutMs the timeout of each of two attempts
 */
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

/** Does nothing: there is no page. */
export function onPageHide(_run: () => void): () => void {
  return () => undefined;
}

/** Captures the present async context, to run an app's code in it later. */
export function asyncContext(): AsyncContext {
  return new AsyncResource('hearsay');
}

const owners = /* @__PURE__ */ new AsyncLocalStorage<object>();

/** Runs code, and all that it continues later, on behalf of `owner`. */
export function runAs<Result>(owner: object, run: () => Result): Result {
  return owners.run(owner, run);
}

/** Whether the present code runs on behalf of `owner`. `undefined` where the platform cannot tell. */
export function isRunningAs(owner: object): boolean | undefined {
  return owners.getStore() === owner;
}
