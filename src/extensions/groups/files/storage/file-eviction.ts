/** Chooses the files to evict when a group's files exceed their quota. Sans-I/O. */
import { maxBy } from '../../../../base/util/fair-eviction.ts';
import { sizeOf } from '../attachment.ts';

/** The metadata of a file on this device. */
export interface StoredFile {
  /** The id of the person who sent the file, or {@link US}, or {@link SOMEBODY}. */
  readonly by: string;
  /** When the file arrived, in ms since 1970. */
  readonly atMs: number;
  readonly isWhole: boolean;
}

/** Placeholder senders: for files that this device attached, and for files that no message names. */
export const US: string = 'f'.repeat(64);
export const SOMEBODY: string = '0'.repeat(64);

/**
 * The sender with the most bytes loses the oldest file first, so no member can push out the files of others. Files that
 * this device attached are never evicted.
 * @param newest stays, however large it is, since it was just requested
 * @returns the files to evict
 */
export function filesToEvict(
  files: ReadonlyMap<string, StoredFile>,
  maxBytes: number,
  newest: string,
): readonly string[] {
  const shares = new Map<string, { bytes: number; readonly files: string[] }>();
  let bytes = 0;
  for (const [file, { by }] of [...files].sort(([, a], [, b]) => a.atMs - b.atMs)) {
    if (by === US) continue;
    const share = shares.get(by) ?? { bytes: 0, files: [] };
    shares.set(by, share);
    bytes += sizeOf(file);
    share.bytes += sizeOf(file);
    if (file !== newest) share.files.push(file);
  }
  const gone: string[] = [];
  while (bytes > maxBytes) {
    const fullest = maxBy([...shares.values()], (share) => share.bytes);
    const oldest = fullest?.files.shift();
    if (fullest === undefined || oldest === undefined) break;
    fullest.bytes -= sizeOf(oldest);
    bytes -= sizeOf(oldest);
    gone.push(oldest);
  }
  return gone;
}

export function bytesOfOthers(files: ReadonlyMap<string, StoredFile>): number {
  let bytes = 0;
  for (const [file, { by }] of files) if (by !== US) bytes += sizeOf(file);
  return bytes;
}
