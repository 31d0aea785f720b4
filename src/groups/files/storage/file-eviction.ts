/** Chooses the files to evict when a group's files exceed their quota. Sans-I/O. */
import { maxBy } from '../../../base/util/fair-eviction.ts';
import { sizeOf } from '../attachment.ts';

/** The metadata of a file on this device. */
export interface StoredFile {
  /**
   * The id of the person who sent the file. It is the placeholder {@link US} if this device attached the file, and
   * {@link SOMEBODY} if no message names it.
   */
  readonly by: string;
  /** When the file arrived, in ms since 1970. */
  readonly atMs: number;
  readonly isWhole: boolean;
}

/**
 * Placeholder ids for the sender of a stored file. `US` stands for this device, if it attached the file itself.
 * `SOMEBODY` stands for an unknown sender, if no message in the group refers to the file.
 */
export const US: string = 'f'.repeat(64);
export const SOMEBODY: string = '0'.repeat(64);

/**
 * Chooses files to evict so that the files received from other devices take at most `maxBytes`. Each step evicts the
 * oldest file of the sender whose files take the most bytes, so that no member can crowd out another member's files.
 * Files that this device attached to its own messages are neither counted nor evicted.
 * @param newest the file that was just requested, which is never evicted, even if the total then stays above `maxBytes`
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
