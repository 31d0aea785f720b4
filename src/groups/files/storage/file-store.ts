/**
 * Where the files of a group lie: `#file-store` in package.json picks a folder in the node's `dir`, or a database of
 * the page. Types only.
 */
import type { StoredFile } from './file-eviction.ts';

/** Something to attach. A text is the path of a file, in Node. Streams can be those of the web or of Node. */
export type FileSource =
  Blob | Uint8Array | ArrayBuffer | ReadableStream<Uint8Array> | AsyncIterable<Uint8Array> | string;

export interface FileStore {
  /** By the names of the files. */
  readonly files: ReadonlyMap<string, StoredFile>;
  /** Takes in a file of ours. @returns its name @throws HearsayError `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE` */
  add(source: FileSource): Promise<string>;
  /** Looks at what is here of a file. @returns its hashes, and the numbers of the chunks that fit them */
  find(file: string): Promise<{ readonly hashes: Uint8Array; readonly chunks: readonly number[] } | undefined>;
  /** Makes room for a file whose hashes are here. */
  begin(file: string, by: string, hashes: Uint8Array): Promise<void>;
  /** Resolves once {@link read} finds the chunk. */
  write(file: string, chunk: number, pieces: readonly Uint8Array[]): Promise<void>;
  /** @returns `undefined` if it is not here. The bytes may be lent: give them back once they are used */
  read(file: string, chunk: number, at: number, bytes: number): Promise<Uint8Array | undefined>;
  /** All chunks are here. Resolves once they will also survive a power cut. */
  finish(file: string): Promise<void>;
  /** Looks whether a whole file was changed or moved by somebody else. Then it is no longer whole. */
  check?(file: string): Promise<void>;
  /** A whole file. The system reads it when somebody needs it. */
  blob(file: string, type: string): Promise<Blob>;
  /** Where a file lies, in Node. */
  pathOf(file: string): string | undefined;
  /** Deletes a file, or all of the group. A file leaves {@link files} at once. */
  remove(file?: string): Promise<void>;
  close(): Promise<void>;
}
