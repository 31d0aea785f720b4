/**
 * The chunking of files: chunks of 256 KiB, each with its SHA-256. A file's content address is the hash of that list of
 * hashes, plus the file's size, so every chunk can be verified against it. Sans-I/O.
 */
import { sizeOf } from './attachment.ts';

/** The size of a chunk (our choice: the hashes of 4 GiB take half a MiB, and a crash costs a few chunks). */
export const CHUNK_BYTES: number = 256 * 1024;
export const HASH_BYTES = 32;
/** The chunk index of a file's hash list, which counts as the chunk before the first one. */
export const HASHES = -1;

/** A byte range within one chunk of a file. */
export interface ChunkRange {
  readonly file: string;
  readonly chunk: number;
  readonly at: number;
  readonly bytes: number;
}

export function chunksOf(file: string): number {
  return Math.ceil(sizeOf(file) / CHUNK_BYTES);
}

/** The length of a chunk, or of the hash list, in bytes. */
export function lengthOf(file: string, chunk: number): number {
  if (chunk === HASHES) return HASH_BYTES * chunksOf(file);
  return Math.min(CHUNK_BYTES, sizeOf(file) - chunk * CHUNK_BYTES);
}
