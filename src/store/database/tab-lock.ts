/**
 * A cross-tab mutex for a node's database in a browser, on Web Locks or, where those are missing, on IndexedDB. A lock
 * is released when its tab or worker ends, however it ends.
 */

/** Releases a lock. */
type Unlock = () => void;

/** The locks that this page holds or waits for, with the means to give each up. */
const claims = new Set<{ readonly dir: string; readonly isHeld: boolean; drop(): void }>();

export function isLockedHere(dir: string): boolean {
  return [...claims].some((claim) => claim.dir === dir && claim.isHeld);
}

/** Gives up the lock within this task, as if the page had crashed. */
export function dropLock(dir: string): void {
  for (const claim of claims) if (claim.dir === dir) claim.drop();
}

/** Whether no tab holds the lock or waits for it. Without Web Locks that is unknown, and the answer is `false`. */
export async function isLockFree(dir: string): Promise<boolean> {
  if (!('locks' in navigator)) return false;
  const { held = [], pending = [] } = await navigator.locks.query();
  return ![...held, ...pending].some(({ name }) => name === nameOf(dir));
}

/** Whether a tab waits for the lock. Without Web Locks that is unknown, and the answer is `false`. */
export async function isLockWanted(dir: string): Promise<boolean> {
  if (!('locks' in navigator)) return false;
  const { pending = [] } = await navigator.locks.query();
  return pending.some(({ name }) => name === nameOf(dir));
}

function nameOf(dir: string): string {
  return `hearsay-lock/${dir}`;
}

/**
 * Acquires the lock of `dir`.
 * @param wait whether to wait for the lock
 * @param lost called if this tab loses the lock, after which another tab may hold it
 * @returns `undefined` if another tab holds the lock
 */
export async function lockForTab(dir: string, wait: boolean, lost: () => void): Promise<Unlock | undefined> {
  const [name, waiting] = [nameOf(dir), new AbortController()];
  const request = { dir, isHeld: false, drop: () => waiting.abort() };
  claims.add(request);
  // Pages over plain http from another machine have no Web Locks.
  const locking = 'locks' in navigator ? webLock(name, wait, waiting.signal) : databaseLock(name, wait, lost);
  const unlock = await locking.finally(() => claims.delete(request));
  if (unlock === undefined) return undefined;
  const stopWatching = 'document' in globalThis ? watchPage(lost) : undefined;
  const release = (): void => {
    claims.delete(claim);
    stopWatching?.();
    unlock();
  };
  const claim = { dir, isHeld: true, drop: () => (lost(), release()) };
  claims.add(claim);
  return release;
}

/** Reloads a page from the back/forward cache: in Safari it has lost its lock, and another tab may have written. */
function watchPage(lost: () => void): () => void {
  const end = new AbortController();
  const { signal } = end;
  addEventListener('pagehide', ({ persisted }) => persisted && lost(), { signal });
  addEventListener('pageshow', ({ persisted }) => persisted && location.reload(), { signal });
  return () => end.abort();
}

function webLock(name: string, wait: boolean, signal: AbortSignal): Promise<Unlock | undefined> {
  return new Promise((resolve, reject) => {
    const hold = (lock: Lock | null): Promise<void> | undefined => {
      if (lock !== null) return new Promise((unlock) => resolve(unlock));
      resolve(undefined);
      return undefined;
    };
    navigator.locks.request(name, wait ? { signal } : { ifAvailable: true }, hold).catch(reject);
  });
}

const ASK = 'Is this place taken?';
const TAKEN = 'It is.';

/**
 * IndexedDB deletes a database only once no tab has it open. So the tab that creates the database `name`, and keeps it
 * open, has the lock. A lease would need a timer, and browsers slow down the timers of hidden tabs or stop them.
 */
function databaseLock(name: string, wait: boolean, lost: () => void): Promise<Unlock | undefined> {
  return new Promise((resolve, reject) => {
    // IndexedDB reports `blocked` only to the first waiting request. So the holder also answers on a BroadcastChannel.
    const channel = new BroadcastChannel(name);
    let hasGivenUp = false;
    const taken = (): void => {
      if (wait) return;
      hasGivenUp = true;
      channel.close();
      resolve(undefined);
    };
    const create = (): void => {
      const creation = indexedDB.open(name);
      const mark = crypto.getRandomValues(new Uint32Array(2)).join();
      let isNew = false;
      creation.onupgradeneeded = () => {
        isNew = true;
        creation.result.createObjectStore(mark);
      };
      creation.onerror = () => reject(creation.error);
      creation.onsuccess = () => {
        const database = creation.result;
        if (isNew && !hasGivenUp) {
          const letGo = keepOpen(database, mark, lost);
          const unlock = (): void => {
            channel.close();
            letGo();
          };
          channel.onmessage = ({ data }) => data === ASK && channel.postMessage(TAKEN);
          return resolve(unlock);
        }
        database.close();
        // Another tab created the database first.
        if (!hasGivenUp) remove();
      };
    };
    const remove = (): void => {
      const deletion = indexedDB.deleteDatabase(name);
      deletion.onblocked = taken;
      deletion.onerror = () => reject(deletion.error);
      deletion.onsuccess = () => hasGivenUp || create();
    };
    channel.onmessage = ({ data }) => data === TAKEN && taken();
    channel.postMessage(ASK);
    remove();
  });
}

/**
 * Holds the lock's database open. Browsers may close it, so it is reopened unless another tab has deleted it.
 * @param mark the name of an object store that tells this tab's database from another's
 */
function keepOpen(database: IDBDatabase, mark: string, lost: () => void): () => void {
  let current = database;
  let isOver = false;
  const reopen = (): void => {
    const request = indexedDB.open(current.name);
    request.onupgradeneeded = () => request.transaction?.abort();
    request.onerror = lost;
    request.onsuccess = () => {
      current = request.result;
      if (!isOver && current.objectStoreNames.contains(mark)) return void (current.onclose = reopen);
      current.close();
      if (!isOver) lost();
    };
  };
  current.onclose = reopen;
  return () => {
    isOver = true;
    current.close();
  };
}
