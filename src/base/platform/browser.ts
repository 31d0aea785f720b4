/** What a node needs from its machine, as browsers have it, in a tab or a worker. The same names as in node.ts. */
import { HearsayError } from '../errors.ts';
import { IndexedDbLevel } from './indexed-db-level.ts';

export { Buffer } from './browser-buffer.ts';

/** A call that waits for the next turn of the event loop. */
export interface Turn {
  run: () => void;
}

const turns: Turn[] = [];
const { port1, port2 } = new MessageChannel();
port1.onmessage = () => turns.shift()!.run();

/** Not with a timer: those of a hidden tab fire once a second, and later once a minute. */
export function nextTurn(run: () => void): Turn {
  const turn = { run };
  turns.push(turn);
  port2.postMessage(undefined);
  return turn;
}

export function cancelTurn(turn: Turn | undefined): void {
  if (turn !== undefined) turn.run = () => undefined;
}

/** Browsers open no files to load code. */
export function expectFileDescriptors(): void {
  return undefined;
}

/** A page downloads its on-demand code. */
export const isCodeLocal = false;

/** Leaves the network to the requests that a page needs first (our choice). */
const PREFETCH_AFTER_MS = 2_000;
let isPrefetchPlanned = false;

/**
 * Calls `load` once per page, shortly after the first call, so that on-demand code is there if the page's host goes
 * away. Waits while the browser is offline, because Chromium caches a failed `import()` until the page reloads.
 */
export function prefetch(load: () => unknown): void {
  if (isPrefetchPlanned) return;
  isPrefetchPlanned = true;
  setTimeout(() => {
    if (navigator.onLine || isLocalPage()) load();
    else addEventListener('online', load, { once: true });
  }, PREFETCH_AFTER_MS);
}

/** A tab ends with all its timers. */
export function unref(timer: number): number {
  return timer;
}

/**
 * Calls `run` when the browser is online again, when the user comes back to the tab, and when a frozen tab goes on.
 * @returns ends that
 */
export function onWake(run: () => void): () => void {
  const end = new AbortController();
  const { signal } = end;
  addEventListener('online', run, { signal });
  // A worker has no document.
  if ('document' in globalThis) {
    document.addEventListener('visibilitychange', () => document.visibilityState === 'visible' && run(), { signal });
    document.addEventListener('resume', run, { signal });
  }
  return () => end.abort();
}

/** A page cannot listen. */
export function localHosts(): readonly string[] {
  return [];
}

/** Where this page comes from. Chrome asks the user before a page of the web may dial this computer or its network. */
export function pageHost(): string | undefined {
  return location.hostname;
}

/**
 * Whether the browser would ask the user now before this page may dial this computer or its network. Chrome does so
 * for pages of the web. Others do not know the permission.
 */
export async function needsLocalNetworkPermission(): Promise<boolean> {
  if (isLocalPage() || !('permissions' in navigator)) return false;
  const name = 'local-network-access' as PermissionName;
  return navigator.permissions.query({ name }).then(
    ({ state }) => state === 'prompt',
    () => false,
  );
}

function isLocalPage(): boolean {
  return /^(localhost|127\..*|\[::1\])$/.test(location.hostname);
}

const BROWSERS: readonly (readonly [sign: RegExp, name: string])[] = [
  [/Edg/, 'Edge'],
  [/OPR/, 'Opera'],
  [/Firefox|FxiOS/, 'Firefox'],
  [/Chrome|CriOS/, 'Chrome'],
  [/Safari/, 'Safari'],
];
const SYSTEMS: typeof BROWSERS = [
  [/iPhone/, 'iPhone'],
  [/iPad/, 'iPad'],
  [/Android/, 'Android'],
  [/Windows/, 'Windows'],
  [/Mac/, 'Mac'],
  [/Linux/, 'Linux'],
];

/** What this device is called among those of its user, such as `Firefox on Android`. */
export function deviceName(): string {
  const nameIn = (names: typeof BROWSERS, other: string): string =>
    names.find(([sign]) => sign.test(navigator.userAgent))?.[1] ?? other;
  return `${nameIn(BROWSERS, 'Browser')} on ${nameIn(SYSTEMS, 'a device')}`;
}

/** A page cannot ask the router. */
export function openPort(
  _port: number,
  _kinds: readonly ('tcp' | 'udp')[],
  _changed: (open: { readonly host: string; readonly port: number } | undefined) => void,
): () => Promise<void> {
  return () => Promise.resolve();
}

export function resolveTxt(
  name: string,
  _signal: AbortSignal,
  _timeoutMs: number,
): Promise<readonly (readonly string[])[]> {
  const message = `A browser cannot look up the TXT records of ${name}. Use an address that starts with ws:// or wss://.`;
  return Promise.reject(new HearsayError('HEARSAY_NOT_SUPPORTED', { field: 'address', message, value: name }));
}

const CRC_TABLE: Uint32Array = Uint32Array.from({ length: 256 }, (_, byte) => {
  let remainder = byte;
  for (let bit = 0; bit < 8; bit += 1) remainder = (remainder >>> 1) ^ (remainder & 1 ? 0xedb88320 : 0);
  return remainder;
});

/** The CRC-32 of zlib. @param start the checksum of the bytes before these */
export function crc32(bytes: Uint8Array, start: number = 0): number {
  let crc = ~start;
  // Indexed, because `for…of` over a typed array takes several times as long.
  for (let i = 0; i < bytes.length; i += 1) crc = (crc >>> 8) ^ CRC_TABLE[(crc ^ bytes[i]!) & 0xff]!;
  return ~crc >>> 0;
}

/** The only key there, in ASCII. */
const SEED_KEY: Uint8Array = Uint8Array.from([0x73, 0x65, 0x65, 0x64]);
/** The seeds of this page's nodes, by `dir`. */
const seeds = new Map<string, Uint8Array>();

/** Tabs close, and browsers delete their data. */
export const hasDurableStorage = false;

/** The seed of a node's identity. It has a database of its own, so that it stays when the other one is damaged. */
export async function readSeed(dir: string): Promise<Uint8Array | undefined> {
  const seed = await inSeedDatabase(dir, (db) => db.get(SEED_KEY));
  if (seed !== undefined) seeds.set(dir, seed);
  return seed;
}

export async function writeSeed(dir: string, seed: Uint8Array): Promise<void> {
  await inSeedDatabase(dir, (db) => db.put(SEED_KEY, seed));
  seeds.set(dir, seed);
}

/** Writes the seed again if somebody deleted it while the node ran. */
export async function restoreSeed(dir: string): Promise<void> {
  const seed = seeds.get(dir);
  if (seed !== undefined && (await readSeed(dir)) === undefined) await writeSeed(dir, seed);
}

async function inSeedDatabase<T>(dir: string, work: (db: IndexedDbLevel) => Promise<T>): Promise<T> {
  const db = new IndexedDbLevel(dir, { prefix: 'hearsay-identity/' });
  try {
    await db.open();
    return await work(db).finally(() => db.close());
  } catch (cause) {
    throw new HearsayError('HEARSAY_STORE_FAILED', {
      field: 'dir',
      message: `The browser does not open the identity of ${dir}. Its storage may be full or switched off.`,
      value: dir,
      cause,
    });
  }
}
