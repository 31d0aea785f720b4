/**
 * Stores a group's files in a browser, as chunks in IndexedDB, since pages on plain HTTP have no file system. It has
 * the same exports as folder-store.ts.
 */
import { hash } from '#ciphers';
import { concat } from '../../../../base/util/concat.ts';
import { HearsayError } from '../../../../base/errors.ts';
import { readHex } from '../../../../base/ids.ts';
import { IndexedDbLevel } from '../../../../base/platform/indexed-db-level.ts';
import { sizeOf } from '../attachment.ts';
import { chunksOf, HASHES } from '../chunk-layout.ts';
import { US, type StoredFile } from './file-eviction.ts';
import { FileLocks } from './file-locks.ts';
import { chunksIn, HashList } from '../file-chunker.ts';
import type { FileSource, FileStore } from './file-store.ts';

export { videoAddress } from '../streaming/video-address.ts';

/** The share of the browser's storage quota for this site that a group's files may take (our choice). */
const SHARE = 1 / 4;
const MOST_BYTES: number = 2 ** 30;
/** Files up to this size are readable before they are written, which takes a browser longer than the download. */
const SHOWN_BYTES: number = 32 * 2 ** 20;
/** The most chunks of a file that are read from IndexedDB at a time. */
const AT_ONCE = 16;
/** Keys: `about/<file>` for a file's metadata, `<file>!` for its hash list, `<file>#<number>` for a chunk. */
const ABOUT = 'about/';
const [LIST, CHUNK] = ['!', '#'];
/** The names of the errors of a database connection that the browser has closed. */
const LOST: readonly string[] = ['InvalidStateError', 'UnknownError', 'AbortError'];

export async function affordedBytes(): Promise<number> {
  // Pages on plain HTTP have no `navigator.storage`, and Safari 16 has no `estimate`. They use a default.
  const { storage } = navigator as { readonly storage?: Partial<StorageManager> };
  const { quota = MOST_BYTES / SHARE } = (await storage?.estimate?.().catch(() => undefined)) ?? {};
  return Math.min(MOST_BYTES, quota * SHARE);
}

/** Whether the browser reports a mobile connection or data saving. Safari and Firefox report neither. */
export function paysForData(): boolean {
  const { connection } = navigator as { connection?: { readonly type?: string; readonly saveData?: boolean } };
  return connection?.type === 'cellular' || connection?.saveData === true;
}

/** A page has no paths. */
export function aboutPath(_path: string): { readonly name: string; readonly type: string } {
  return { name: '', type: '' };
}

export async function openFileStore(dir: string, group: string, _isGuest?: boolean): Promise<FileStore> {
  const db = new IndexedDbLevel(`${dir}/${group}`, { prefix: 'hearsay-files/' });
  await db.open();
  const about = await db.iterator(from(ABOUT)).all();
  const files = about.map(([key, value]) => [textOf(key).slice(ABOUT.length), JSON.parse(textOf(value))] as const);
  return new PageFiles(db, new Map<string, StoredFile>(files));
}

class PageFiles implements FileStore {
  readonly files: Map<string, StoredFile>;
  readonly #db: IndexedDbLevel;
  /** Chunks of small files that are not written yet, by file. The browser moves them from RAM to its disk. */
  readonly #fresh = new Map<string, Map<number, Blob>>();
  readonly #writing = new Map<string, Promise<unknown>[]>();
  readonly #locks = new FileLocks();
  #reopening: Promise<void> | undefined;
  #isClosed = false;

  constructor(db: IndexedDbLevel, files: Map<string, StoredFile>) {
    this.#db = db;
    this.files = files;
  }

  async add(source: FileSource): Promise<string> {
    if (typeof source === 'string')
      throw new HearsayError('HEARSAY_NOT_SUPPORTED', {
        field: 'source',
        message: 'A page cannot open a path. Attach a File, such as one of an <input type="file">.',
        value: source,
      });
    const list = new HashList();
    const chunks: Blob[] = [];
    for await (const pieces of chunksIn(source)) {
      await list.add(pieces);
      chunks.push(new Blob([...pieces] as BlobPart[]));
    }
    const { file, hashes } = await list.end();
    await this.#locks.run(file, () => {
      const known = this.files.get(file);
      return known?.isWhole === true ? this.#note(file, { ...known, by: US }) : this.#save(file, hashes, chunks);
    });
    return file;
  }

  async #save(file: string, hashes: Uint8Array, chunks: readonly Blob[]): Promise<void> {
    try {
      await this.#begin(file, US, hashes);
      for (const [chunk, blob] of chunks.entries())
        await this.#put(keyOf(file, chunk), new Uint8Array(await blob.arrayBuffer()));
      await this.#finish(file);
    } catch (error) {
      // Saving the file has probably failed for lack of space, so delete the chunks that were written so far.
      await this.#remove(file).catch(() => undefined);
      throw error;
    }
  }

  async find(file: string): ReturnType<FileStore['find']> {
    const hashes = await this.#use((db) => db.get(bytesOf(file + LIST)));
    if (hashes === undefined || !file.startsWith(readHex(await hash([hashes]), 0))) return undefined;
    // IndexedDB writes a value atomically, so the chunks need no verification.
    const keys = await this.#use((db) => db.keys(from(file + CHUNK)).all());
    return { hashes, chunks: keys.map((key) => Number(textOf(key).slice(file.length + CHUNK.length))) };
  }

  begin(file: string, by: string, hashes: Uint8Array): Promise<void> {
    return this.#locks.run(file, () => this.#begin(file, by, hashes));
  }

  async #begin(file: string, by: string, hashes: Uint8Array): Promise<void> {
    if (this.files.get(file)?.isWhole === true) return;
    await this.#put(bytesOf(file + LIST), hashes);
    await this.#note(file, { by, atMs: Date.now(), isWhole: false });
  }

  async write(file: string, chunk: number, pieces: readonly Uint8Array[]): Promise<void> {
    const written = this.#put(keyOf(file, chunk), concat(pieces));
    if (sizeOf(file) > SHOWN_BYTES) return written;
    const fresh = this.#fresh.get(file) ?? new Map<number, Blob>();
    this.#fresh.set(file, fresh.set(chunk, new Blob([...pieces] as BlobPart[])));
    // `finish` awaits the write, and reports its failure.
    written.catch(() => undefined);
    this.#writing.set(file, [...(this.#writing.get(file) ?? []), written]);
  }

  async read(file: string, chunk: number, at: number, bytes: number): Promise<Uint8Array | undefined> {
    const fresh = this.#fresh.get(file)?.get(chunk);
    if (fresh !== undefined) return new Uint8Array(await fresh.slice(at, at + bytes).arrayBuffer());
    const found = await this.#use((db) => db.get(keyOf(file, chunk)));
    return found?.subarray(at, at + bytes);
  }

  finish(file: string): Promise<void> {
    const before = this.files.get(file);
    // The file is readable from now on, before its writes have finished.
    if (before !== undefined) this.files.set(file, { ...before, isWhole: true });
    return this.#locks.run(file, () => this.#finish(file));
  }

  async #finish(file: string): Promise<void> {
    const before = this.files.get(file);
    if (before === undefined) return;
    try {
      await Promise.all(this.#writing.get(file) ?? []);
      if (this.files.has(file)) await this.#note(file, { ...before, isWhole: true });
    } catch (error) {
      if (this.files.has(file)) this.files.set(file, { ...before, isWhole: false });
      throw error;
    } finally {
      this.#writing.delete(file);
      this.#fresh.delete(file);
    }
  }

  /** Checks that a whole file still exists: the user may have deleted the site's data while the page ran. */
  check(file: string): Promise<void> {
    if (this.#fresh.has(file)) return Promise.resolve();
    return this.#locks.run(file, async () => {
      if (this.files.get(file)?.isWhole !== true) return;
      if ((await this.#use((db) => db.get(bytesOf(ABOUT + file)))) === undefined) this.files.delete(file);
    });
  }

  async blob(file: string, type: string): Promise<Blob> {
    const count = chunksOf(file);
    const fresh = this.#fresh.get(file);
    const chunks: BlobPart[] = [];
    for (let first = 0; first < count; first += AT_ONCE) {
      const numbers = Array.from({ length: Math.min(AT_ONCE, count - first) }, (_, i) => first + i);
      const stored = numbers.filter((chunk) => fresh?.has(chunk) !== true);
      const found =
        stored.length === 0 ? [] : await this.#use((db) => db.getMany(stored.map((chunk) => keyOf(file, chunk))));
      // A chunk is missing if the database had no room for it.
      if (found.includes(undefined)) throw new Error('A part of the file is missing.');
      for (const chunk of numbers) chunks.push(fresh?.get(chunk) ?? new Blob([found.shift() as BlobPart]));
    }
    return new Blob(chunks, { type });
  }

  pathOf(): undefined {
    return undefined;
  }

  async remove(file?: string): Promise<void> {
    if (file === undefined) {
      // A group closes its files before it deletes them all.
      this.#isClosed = false;
      return this.#use((db) => db.clear()).finally(() => this.close());
    }
    this.files.delete(file);
    await this.#locks.run(file, () => this.#remove(file));
  }

  async #remove(file: string): Promise<void> {
    for (const known of [this.files, this.#fresh, this.#writing]) known.delete(file);
    await this.#use((db) => db.del(bytesOf(ABOUT + file)));
    // The separator is part of the prefix, since another file's name may extend this one's by a digit.
    for (const kind of [LIST, CHUNK]) await this.#use((db) => db.clear(from(file + kind)));
  }

  async close(): Promise<void> {
    await this.#locks.settled();
    this.#isClosed = true;
    await this.#reopening?.catch(() => undefined);
    await this.#db.close();
  }

  /** Runs work on the database. Browsers close those of a background page, so it retries once on a new connection. */
  async #use<T>(work: (db: IndexedDbLevel) => Promise<T>): Promise<T> {
    try {
      return await work(this.#db);
    } catch (error) {
      const { name } = error as Error;
      if (this.#isClosed || (this.#db.status === 'open' && !LOST.includes(name))) throw error;
      const reopen = async (): Promise<void> => {
        await this.#db.close();
        await this.#db.open();
      };
      await (this.#reopening ??= reopen().finally(() => (this.#reopening = undefined)));
      return work(this.#db);
    }
  }

  #put(key: Uint8Array, value: Uint8Array): Promise<void> {
    return this.#use((db) => db.put(key, value));
  }

  async #note(file: string, about: StoredFile): Promise<void> {
    this.files.set(file, about);
    await this.#put(bytesOf(ABOUT + file), bytesOf(JSON.stringify(about)));
  }
}

function keyOf(file: string, chunk: number): Uint8Array {
  return bytesOf(chunk === HASHES ? file + LIST : file + CHUNK + String(chunk).padStart(8, '0'));
}

/** The range of all keys with this prefix. No key has a character above `~`. */
function from(start: string): { readonly gte: Uint8Array; readonly lt: Uint8Array } {
  return { gte: bytesOf(start), lt: bytesOf(`${start}~`) };
}

function bytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

function textOf(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes);
}
