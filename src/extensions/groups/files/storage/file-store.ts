/**
 * The storage interface for a group's files. `#file-store` in package.json picks the implementation: a folder in the
 * node's `dir`, or an IndexedDB database. Types only.
 */
import type { StoredFile } from './file-eviction.ts';

/** Content to attach. A string is the path of a file, in Node. Streams can be those of the web or of Node. @beta */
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
  /** Inspects a partial file. @returns its hash list, and the indexes of the chunks that are intact */
  find(file: string): Promise<{ readonly hashes: Uint8Array; readonly chunks: readonly number[] } | undefined>;
  /** Creates a partial file from its hash list. */
  begin(file: string, by: string, hashes: Uint8Array): Promise<void>;
  /** Stores one chunk of a file, given as consecutive byte arrays. Resolves once {@link read} can return that chunk. */
  write(file: string, chunk: number, pieces: readonly Uint8Array[]): Promise<void>;
  /** @returns `undefined` if the range is not stored. The buffer may come from a pool: give it back after use */
  read(file: string, chunk: number, at: number, bytes: number): Promise<Uint8Array | undefined>;
  /** Marks a file as whole, once all chunks are written. Resolves when it is durable. */
  finish(file: string): Promise<void>;
  /** Checks whether another program has changed or moved a whole file. Then it is no longer whole. */
  check?(file: string): Promise<void>;
  /** A whole file as a `Blob`, which the platform reads on demand. */
  blob(file: string, type: string): Promise<Blob>;
  /** The path of a file in Node, and `undefined` in a browser. */
  pathOf(file: string): string | undefined;
  /** Deletes a file, or without an argument all files of the group. A file leaves {@link files} at once. */
  remove(file?: string): Promise<void>;
  close(): Promise<void>;
}
