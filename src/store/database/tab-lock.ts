/**
 * Holds a place in a browser's storage for one tab or worker at a time. A lock ends with its tab, however that ends.
 */

/** Lets go of a lock. */
type Unlock = () => void;

/**
 * @param wait whether to wait for the lock
 * @param lost called if the place may be another tab's from now on
 * @returns `undefined` if another tab has it
 */
export async function lockForTab(dir: string, wait: boolean, lost: () => void): Promise<Unlock | undefined> {
  const name = `hearsay-lock/${dir}`;
  // Pages over plain http from another machine have no Web Locks.
  const unlock = await ('locks' in navigator ? webLock(name, wait) : databaseLock(name, wait, lost));
  if (unlock === undefined || !('document' in globalThis)) return unlock;
  const stopWatching = watchPage(lost);
  return () => {
    stopWatching();
    unlock();
  };
}

/**
 * Browsers may keep a page that the user leaves, and wake it up when they come back. In Safari its lock is gone then,
 * and another tab may have written. So the page is loaded again.
 */
function watchPage(lost: () => void): () => void {
  const end = new AbortController();
  const { signal } = end;
  addEventListener('pagehide', ({ persisted }) => persisted && lost(), { signal });
  addEventListener('pageshow', ({ persisted }) => persisted && location.reload(), { signal });
  return () => end.abort();
}

function webLock(name: string, wait: boolean): Promise<Unlock | undefined> {
  return new Promise((resolve, reject) => {
    const hold = (lock: Lock | null): Promise<void> | undefined => {
      if (lock !== null) return new Promise((unlock) => resolve(unlock));
      resolve(undefined);
      return undefined;
    };
    navigator.locks.request(name, { ifAvailable: !wait }, hold).catch(reject);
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
    // IndexedDB is silent about all requests but the first that waits. So the tab with the lock also answers questions.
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
        // Another tab was faster.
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
 * Browsers may close databases of pages in the background. If nobody has deleted this one by then, we open it again.
 * @param mark the name of a store in it, which tells it from that of another tab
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
