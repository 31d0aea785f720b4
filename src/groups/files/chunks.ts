/** How a file is divided: into chunks of 256 KiB, each with its SHA-256. The name of the file fixes both. Pure. */
import { sizeOf } from './attachment.ts';

/** Our choice: the hashes of 4 GiB take half a MiB, and a crash costs a few chunks. */
export const CHUNK_BYTES: number = 256 * 1024;
export const HASH_BYTES = 32;
/** The list of the hashes counts as the chunk before the first one. */
export const HASHES = -1;

/** A part of a chunk. */
export interface ChunkRange {
  readonly file: string;
  readonly chunk: number;
  readonly at: number;
  readonly bytes: number;
}

export function chunksOf(file: string): number {
  return Math.ceil(sizeOf(file) / CHUNK_BYTES);
}

/** The bytes of a chunk, or of the hashes. */
export function lengthOf(file: string, chunk: number): number {
  if (chunk === HASHES) return HASH_BYTES * chunksOf(file);
  return Math.min(CHUNK_BYTES, sizeOf(file) - chunk * CHUNK_BYTES);
}
