/**
 * Locks a LevelDB folder for one node, in the cases that LevelDB's own lock misses. That lock is a per-process lock on
 * the file `LOCK`, and is released as soon as the process closes any descriptor of that file. A second attempt to
 * open the folder does that, and so does an app that copies it. The node's socket outlasts both.
 */
import { mkdtemp, open, readFile, realpath, rm, stat, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FolderSocket } from './folder-socket.ts';
import { loadLevel } from './leveldb-module-loader.ts';

const LOCK_FILE = 'LOCK';
/** The message of the error for a folder that this process has locked. */
export const HELD_HERE = 'a node of this process uses it already';

const HELD = Symbol.for('hearsay/held-folders');
/**
 * Folders that nodes of this process hold, or are about to open. The set is global, since hot reloading loads this
 * module again.
 */
const held: Set<string> = ((globalThis as { [HELD]?: Set<string> })[HELD] ??= new Set());

/**
 * Locks a folder against other nodes in this process, under any of its paths, unless a node listens there.
 * @returns a function that releases the lock
 * @throws an error with the code `LEVEL_LOCKED` if the folder is locked
 */
export async function holdFolder(folder: string): Promise<() => void> {
  const name = await realpath(folder);
  if (held.has(name)) throw locked(HELD_HERE);
  held.add(name);
  const release = (): void => void held.delete(name);
  // The set can miss a holder: a worker thread has its own set, and a mounted folder has two real paths.
  const isHere = await isLockedHere(join(folder, LOCK_FILE));
  if (!isHere && !(await new FolderSocket(folder).isListening())) return release;
  release();
  throw locked(isHere ? HELD_HERE : 'a node uses it already');
}

function locked(message: string): Error {
  return Object.assign(new Error(message), { code: 'LEVEL_LOCKED' });
}

/**
 * Runs `work` under the inter-process lock, for changes to the files of a held folder whose database is closed. LevelDB
 * takes no lock for such changes.
 * @throws an error with the code `LEVEL_LOCKED` if another process uses the folder
 */
export async function withLock<T>(folder: string, work: () => Promise<T>): Promise<T> {
  const lock = join(folder, LOCK_FILE);
  // While another process uses the folder, Windows refuses both this open and any move of its open files.
  const file = await open(lock, 'a').catch((error: NodeJS.ErrnoException) => {
    throw error.code === 'EBUSY' ? Object.assign(error, { code: 'LEVEL_LOCKED' }) : error;
  });
  await file.close();
  if (process.platform === 'win32') return work();
  // Node cannot lock a file, so open an empty LevelDB whose `LOCK` is a symlink to the folder's.
  const scratch = await mkdtemp(join(tmpdir(), 'hearsay-lock-'));
  try {
    await symlink(await realpath(lock), join(scratch, LOCK_FILE));
    const { Level } = await loadLevel();
    const holder = new Level(scratch);
    await holder.open();
    return await work().finally(() => holder.close());
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Whether this process has locked a file, according to Linux's /proc/locks. Always `false` on other systems. */
async function isLockedHere(path: string): Promise<boolean> {
  const file = await stat(path).catch(() => undefined);
  const locks = await readFile('/proc/locks', 'latin1').catch(() => '');
  return file !== undefined && new RegExp(` ${process.pid} [0-9a-f]+:[0-9a-f]+:${file.ino} `).test(locks);
}
