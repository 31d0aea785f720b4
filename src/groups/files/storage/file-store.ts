/**
 * The storage interface for a group's files. `#file-store` in package.json picks the implementation: a folder in the
 * node's `dir`, or an IndexedDB database. Types only.
 */
import type { StoredFile } from './file-eviction.ts';

/** Content to attach. A string is the path of a file, in Node. Streams can be those of the web or of Node. */
export type FileSource =
  Blob | Uint8Array | ArrayBuffer | ReadableStream<Uint8Array> | AsyncIterable<Uint8Array> | string;

export interface FileStore {
  /** All whole and partial files, by content address. */
  readonly files: ReadonlyMap<string, StoredFile>;
  /**
   * Stores a file that this device attaches.
   * @returns its content address
   * @throws HearsayError `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE`
   */
  add(source: FileSource): Promise<string>;
  /**
   * Inspects a partly downloaded file.
   * @returns the list of its chunks' hashes, and the indexes of the chunks that are intact
   */
  find(file: string): Promise<{ readonly hashes: Uint8Array; readonly chunks: readonly number[] } | undefined>;
  /**
   * Creates the storage for a file that is about to be downloaded, and saves the list of its chunks' hashes.
   * {@link write} then adds the chunks.
   */
  begin(file: string, by: string, hashes: Uint8Array): Promise<void>;
  /** Stores one chunk of a file, given as consecutive byte arrays. Resolves once {@link read} can return that chunk. */
  write(file: string, chunk: number, pieces: readonly Uint8Array[]): Promise<void>;
  /**
   * Reads a byte range of one chunk. The result's buffer may come from the buffer pool, so give it back after use.
   * @returns `undefined` if the range is not stored
   */
  read(file: string, chunk: number, at: number, bytes: number): Promise<Uint8Array | undefined>;
  /** Marks a file as whole, once all chunks are written. Resolves when it is durable. */
  finish(file: string): Promise<void>;
  /**
   * Checks whether another program has changed, moved or deleted a file that was stored completely. If so, the store no
   * longer lists the file as complete, so that it can be downloaded again.
   */
  check?(file: string): Promise<void>;
  /** A whole file as a `Blob`, which the platform reads on demand. */
  blob(file: string, type: string): Promise<Blob>;
  /** The path of a file in Node, and `undefined` in a browser. */
  pathOf(file: string): string | undefined;
  /**
   * Deletes a file, or all of the group's files if none is given. They disappear from this store's index
   * ({@link files}) immediately, without waiting for the deletion from disk.
   */
  remove(file?: string): Promise<void>;
  close(): Promise<void>;
}
