/**
 * Stores a group's files in a folder, in Node. `<file>` has the plain content. `<file>.part` has the sender's id and
 * the hashes of the chunks, and is renamed to `<file>.whole` once both are synced. So after a crash each chunk
 * of a partial file is verified again, and a power cut leaves no corrupt file.
 *
 * Apps get the path of a complete file, and could change it. So the file is read-only, and its modification time is
 * rounded down to a full hour. A file with another time was written to since, and is hashed again before it is used.
 */
import { chmodSync, closeSync, fdatasync, openAsBlob, openSync, readSync, utimesSync, writevSync } from 'node:fs';
import {
  access,
  chmod,
  constants,
  copyFile,
  readdir,
  readFile,
  stat,
  truncate,
  writeFile,
  type FileHandle,
} from 'node:fs/promises';
import { basename, dirname, extname, join } from 'node:path';
import { promisify } from 'node:util';
import { hash } from '#ciphers';
import { concat } from '../../../../base/util/concat.ts';
import { makeDirectory } from '../../../../base/util/mkdir.ts';
import { open, rename, retryWhileHeld, rm } from '../../../../base/util/retry-while-held.ts';
import { syncDirectoryAsync } from '../../../../base/util/sync-directory.ts';
import { syncFile } from '../../../../base/util/sync-file.ts';
import { readHex, writeHex } from '../../../../base/ids.ts';
import { lend } from '../../../../base/util/buffer-pool.ts';
import { isFile, sizeOf } from '../attachment.ts';
import { CHUNK_BYTES, chunksOf, HASH_BYTES, HASHES, lengthOf } from '../chunk-layout.ts';
import { US, type StoredFile } from './file-eviction.ts';
import { closed } from '../file-errors.ts';
import { FileLocks } from './file-locks.ts';
import { chunksIn, expectSize, HashList } from '../file-chunker.ts';
import type { FileSource, FileStore } from './file-store.ts';
import { unreadable } from '../io-errors.ts';

/** Media types by extension, which is all that a path says about a file's type. */
const TYPES: Readonly<Record<string, string>> = {
  avif: 'image/avif',
  gif: 'image/gif',
  heic: 'image/heic',
  jpeg: 'image/jpeg',
  jpg: 'image/jpeg',
  m4a: 'audio/mp4',
  mov: 'video/quicktime',
  mp3: 'audio/mpeg',
  mp4: 'video/mp4',
  pdf: 'application/pdf',
  ogg: 'audio/ogg',
  png: 'image/png',
  txt: 'text/plain',
  wav: 'audio/wav',
  webm: 'video/webm',
  webp: 'image/webp',
};
/** The name prefix of temporary files, which are being attached. */
const NEW = 'new-';
/** The most open file handles: a few for downloads, and a few for members' requests. */
const MAX_OPEN = 8;
/** The size of the sender's id, which precedes the hash list in `<file>.part`. */
const SENDER_BYTES = 32;
/** After I/O slower than this, in ms, the thread pool is used. Otherwise a synchronous call is faster (our choice). */
const SLOW_MS = 30;
/** The Unix mode of stored files: only the owner may read and write them, as with the rest of the node's directory. */
const MODE = 0o600;
const READ_ONLY = 0o400;
const HOUR_MS = 3_600_000;

/** The default quota for files of others (our choice: hundreds of photos, or one video). */
export function affordedBytes(): Promise<number> {
  return Promise.resolve(2 ** 30);
}

/** Whether the network connection is metered. Always false: Node cannot tell, and it is rare for a computer. */
export function paysForData(): boolean {
  return false;
}

/** Only pages stream video through a service worker, so Node has no such URL. */
export function videoAddress(
  _file: string,
  _type: string,
  _read: (position: number) => Promise<Uint8Array>,
): Promise<string | undefined> {
  return Promise.resolve(undefined);
}

export function aboutPath(path: string): { readonly name: string; readonly type: string } {
  return { name: basename(path), type: TYPES[extname(path).slice(1).toLowerCase()] ?? '' };
}

/**
 * @param group names the folder
 * @param isGuest opens it read-only, since the running group may have it open, too
 */
export async function openFileStore(dir: string, group: string, isGuest: boolean = false): Promise<FileStore> {
  const path = join(dir, 'files', group);
  if (!isGuest) await makeDirectory(path);
  const files = new Map<string, StoredFile>();
  const names = new Set(await readdir(path).catch(unlessMissing));
  for (const name of names) {
    const [file = '', state = ''] = name.split('.');
    const others = state === '' ? [`${name}.part`, `${name}.whole`] : [file];
    // Delete what a crash has left behind: a temporary file, or a content file or metadata file without the other.
    if (name.startsWith(NEW) || (isFile(file) && !others.some((other) => names.has(other)))) {
      if (!isGuest) await rm(join(path, name), { force: true });
      continue;
    }
    if (!isFile(file) || !['part', 'whole'].includes(state)) continue;
    const about = await open(join(path, name)).catch(unlessMissing);
    if (about === undefined) continue;
    const { buffer } = await about.read(new Uint8Array(SENDER_BYTES), 0, SENDER_BYTES, 0);
    const { mtimeMs, size } = await about.stat();
    await about.close();
    // 0.12 did not sync the hashes, so a power cut may have taken them.
    const isWhole = state === 'whole' && size === SENDER_BYTES + lengthOf(file, HASHES);
    files.set(file, { by: readHex(buffer, 0), atMs: mtimeMs, isWhole });
  }
  return new Folder(path, files);
}

class Folder implements FileStore {
  readonly files: Map<string, StoredFile>;
  readonly #path: string;
  readonly #open = new Map<string, Promise<FileHandle>>();
  readonly #locks = new FileLocks();
  #isClosed = false;
  #added = 0;
  /** True if the last read or write took longer than {@link SLOW_MS}. */
  #isSlow = false;

  constructor(path: string, files: Map<string, StoredFile>) {
    this.#path = path;
    this.files = files;
  }

  async add(source: FileSource): Promise<string> {
    const name = `${NEW}${(this.#added += 1)}`;
    try {
      await this.#makeFolder();
      const list = new HashList();
      for await (const chunk of typeof source === 'string' ? this.#copy(source, name) : this.#save(source, name))
        await list.add(chunk);
      const { file, hashes } = await list.end();
      await this.#letGo(name);
      await this.#locks.run(file, () => this.#adopt(name, file, hashes));
      return file;
    } catch (error) {
      await this.#letGo(name);
      // If this fails, the next start removes the temporary file.
      await rm(this.pathOf(name)).catch(() => undefined);
      throw error;
    }
  }

  /** Moves a temporary file to its content address, as a file that this device attached. */
  async #adopt(name: string, file: string, hashes: Uint8Array): Promise<void> {
    await this.#check(file);
    const known = this.files.get(file);
    if (known?.isWhole === true) {
      // The same file is here already, so discard the new copy. Replacing the existing one would invalidate any `Blob`
      // of it that the app holds.
      await rm(this.pathOf(name));
      await writeFile(this.#aboutOf(file), senderOf(US), { flag: 'r+', flush: true });
      this.files.set(file, { ...known, by: US });
      return;
    }
    await this.#letGo(file);
    await rename(this.pathOf(name), this.pathOf(file));
    await this.#begin(file, US, hashes);
    await this.#finish(file);
  }

  /** Copies a file, by copy-on-write where the file system supports it, and yields its chunks. */
  async *#copy(source: string, name: string): AsyncGenerator<readonly Uint8Array[]> {
    const [about] = await Promise.all([stat(source), access(source, constants.R_OK)]).catch((cause: unknown) => {
      throw unreadable(cause);
    });
    if (!about.isFile()) throw unreadable(new Error(`${source} is a folder or a device, and no file.`));
    expectSize(about.size);
    await copyFile(source, this.pathOf(name), constants.COPYFILE_FICLONE);
    await chmod(this.pathOf(name), MODE);
    yield* this.#chunksIn(name);
  }

  async *#save(source: Exclude<FileSource, string>, name: string): AsyncGenerator<readonly Uint8Array[]> {
    await writeFile(this.pathOf(name), '', { mode: MODE });
    let chunk = 0;
    for await (const pieces of chunksIn(source)) {
      await this.write(name, chunk, pieces);
      yield pieces;
      chunk += 1;
    }
  }

  /** Yields all chunks, with zeros for missing ones. They share one buffer, so each is valid only until the next. */
  async *#chunksIn(name: string): AsyncGenerator<readonly Uint8Array[]> {
    const buffer = new Uint8Array(CHUNK_BYTES);
    for (let chunk = 0; ; chunk += 1) {
      const handle = await this.#handle(name);
      const { bytesRead } = await handle.read(buffer, 0, CHUNK_BYTES, chunk * CHUNK_BYTES);
      if (bytesRead > 0) yield [buffer.subarray(0, bytesRead)];
      if (bytesRead < CHUNK_BYTES) return;
    }
  }

  async find(file: string): ReturnType<FileStore['find']> {
    const about = await readFile(this.#aboutOf(file)).catch(() => undefined);
    const hashes = about?.subarray(SENDER_BYTES);
    if (hashes?.length !== lengthOf(file, HASHES) || !file.startsWith(readHex(await hash([hashes]), 0)))
      return undefined;
    const chunks: number[] = [];
    let chunk = 0;
    for await (const pieces of this.#chunksIn(file)) {
      const expected = hashes.subarray(chunk * HASH_BYTES, (chunk + 1) * HASH_BYTES);
      if (Buffer.compare(await hash(pieces), expected) === 0) chunks.push(chunk);
      chunk += 1;
    }
    return { hashes, chunks };
  }

  begin(file: string, by: string, hashes: Uint8Array): Promise<void> {
    return this.#locks.run(file, () => this.#begin(file, by, hashes));
  }

  async #begin(file: string, by: string, hashes: Uint8Array): Promise<void> {
    if (this.#isWhole(file)) return;
    await this.#makeFolder();
    this.files.set(file, { by, atMs: Date.now(), isWhole: false });
    await writeFile(this.#aboutOf(file), concat([senderOf(by), hashes]), { mode: MODE });
    await this.#makeWritable(file);
  }

  /** Creates the group's folder again, since the user may have deleted it from `files` in the node's directory. */
  async #makeFolder(): Promise<void> {
    if (!this.#isClosed) await makeDirectory(this.#path);
  }

  async #makeWritable(file: string): Promise<void> {
    await chmod(this.pathOf(file), MODE).catch(() => undefined);
    await (await open(this.pathOf(file), 'a', MODE)).close();
  }

  async write(file: string, chunk: number, pieces: readonly Uint8Array[]): Promise<void> {
    const handle = await this.#handle(file);
    // The user has attached the same file meanwhile, so the downloaded chunk is not needed.
    if (this.#isWhole(file)) return;
    const position = chunk * CHUNK_BYTES;
    const written = await this.#timed(
      () => writevSync(handle.fd, pieces, position),
      async () => (await handle.writev(pieces, position)).bytesWritten,
    );
    if (written < pieces.reduce((sum, { length }) => sum + length, 0))
      throw Object.assign(new Error('There is no more room.'), { code: 'ENOSPC' });
  }

  async read(file: string, chunk: number, at: number, bytes: number): Promise<Uint8Array | undefined> {
    if (chunk === HASHES) return (await readFile(this.#aboutOf(file))).subarray(SENDER_BYTES + at).subarray(0, bytes);
    const handle = await this.#handle(file);
    const buffer = new Uint8Array(lend(bytes), 0, bytes);
    const position = chunk * CHUNK_BYTES + at;
    const read = await this.#timed(
      () => readSync(handle.fd, buffer, 0, bytes, position),
      async () => (await handle.read(buffer, 0, bytes, position)).bytesRead,
    );
    return read === bytes ? buffer : undefined;
  }

  async #timed(atOnce: () => number, inThread: () => Promise<number>): Promise<number> {
    const startMs = performance.now();
    const bytes = this.#isSlow ? await inThread() : atOnce();
    this.#isSlow = performance.now() - startMs > SLOW_MS;
    return bytes;
  }

  finish(file: string): Promise<void> {
    const before = this.files.get(file);
    if (before === undefined || before.isWhole) return Promise.resolve();
    // The file is readable from now on, and a later change of its time would invalidate its Blobs.
    this.#protect(file);
    this.files.set(file, { ...before, isWhole: true });
    return this.#locks.run(file, () => this.#finish(file));
  }

  async #finish(file: string): Promise<void> {
    const before = this.files.get(file);
    if (before === undefined) return;
    if (!before.isWhole) this.#protect(file);
    this.files.set(file, { ...before, isWhole: true });
    try {
      const path = this.pathOf(file);
      await Promise.all([retryWhileHeld(() => syncReadOnly(path)), syncFile(`${path}.part`)]);
      await rename(`${path}.part`, `${path}.whole`);
      await syncDirectoryAsync(this.#path);
    } catch (error) {
      if (this.files.has(file)) this.files.set(file, { ...before, isWhole: false });
      throw error;
    }
  }

  #protect(file: string): void {
    const hour = new Date(Date.now() - (Date.now() % HOUR_MS));
    try {
      utimesSync(this.pathOf(file), hour, hour);
    } catch {
      // Some file systems cannot set the time. Each integrity check then hashes the file.
    }
    setMode(this.pathOf(file), READ_ONLY);
  }

  check(file: string): Promise<void> {
    return this.#locks.run(file, () => this.#check(file));
  }

  async #check(file: string): Promise<void> {
    if (!this.#isWhole(file)) return;
    const about = await stat(this.pathOf(file)).catch(unlessMissing);
    const hasSize = about?.size === sizeOf(file);
    if (hasSize && about.mtimeMs % HOUR_MS === 0) return;
    await this.#letGo(file);
    if (hasSize && (await this.find(file))?.chunks.length === chunksOf(file)) return this.#protect(file);
    const known = this.files.get(file);
    if (known === undefined) return;
    // The file becomes partial, and its intact chunks stay.
    this.files.set(file, { ...known, isWhole: false });
    await this.#letGo(file);
    await this.#makeFolder();
    await rename(`${this.pathOf(file)}.whole`, `${this.pathOf(file)}.part`).catch(unlessMissing);
    await this.#makeWritable(file);
    if ((about?.size ?? 0) > sizeOf(file)) await truncate(this.pathOf(file), sizeOf(file));
  }

  async blob(file: string, type: string): Promise<Blob> {
    return openAsBlob(this.pathOf(file), { type });
  }

  pathOf(file: string): string {
    return join(this.#path, file);
  }

  async remove(file?: string): Promise<void> {
    if (file === undefined) {
      await this.close();
      await rm(this.#path, { recursive: true, force: true });
      return syncDirectoryAsync(dirname(this.#path)).catch(unlessMissing);
    }
    this.files.delete(file);
    await this.#locks.run(file, async () => {
      this.files.delete(file);
      await this.#letGo(file);
      for (const end of ['', '.part', '.whole']) await rm(this.pathOf(file) + end, { force: true });
      await syncDirectoryAsync(this.#path).catch(unlessMissing);
    });
  }

  async close(): Promise<void> {
    await this.#locks.settled();
    this.#isClosed = true;
    for (const file of [...this.#open.keys()]) await this.#letGo(file);
  }

  #isWhole(file: string): boolean {
    return this.files.get(file)?.isWhole === true;
  }

  #aboutOf(file: string): string {
    return `${this.pathOf(file)}.${this.#isWhole(file) ? 'whole' : 'part'}`;
  }

  #handle(file: string): Promise<FileHandle> {
    if (this.#isClosed) return Promise.reject(closed());
    const handle = this.#open.get(file) ?? this.#openFile(file);
    this.#open.delete(file);
    this.#open.set(file, handle);
    handle.catch(() => this.#open.delete(file));
    const [oldest] = this.#open.keys();
    if (this.#open.size > MAX_OPEN) void this.#letGo(oldest!);
    return handle;
  }

  async #openFile(file: string): Promise<FileHandle> {
    if (this.#isWhole(file)) return open(this.pathOf(file), 'r');
    // Make the partial file writable. It is read-only if a crash came while it was being marked as complete.
    await chmod(this.pathOf(file), MODE).catch(() => undefined);
    return open(this.pathOf(file), 'r+');
  }

  /** Closes a file's handle, once its pending operations are done. */
  async #letGo(file: string): Promise<void> {
    const handle = this.#open.get(file);
    this.#open.delete(file);
    await handle?.then(
      (opened) => opened.close(),
      () => undefined,
    );
  }
}

/** Windows syncs only a handle that is open for writing. The file is read-only again before the app's code runs. */
async function syncReadOnly(path: string): Promise<void> {
  let fd: number;
  setMode(path, MODE);
  try {
    fd = openSync(path, 'r+');
  } finally {
    setMode(path, READ_ONLY);
  }
  await promisify(fdatasync)(fd).finally(() => closeSync(fd));
}

function setMode(path: string, mode: number): void {
  try {
    chmodSync(path, mode);
  } catch {
    // Some file systems have no modes.
  }
}

function unlessMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
  return undefined;
}

function senderOf(by: string): Uint8Array {
  const sender = new Uint8Array(SENDER_BYTES);
  writeHex(by, sender, 0);
  return sender;
}
