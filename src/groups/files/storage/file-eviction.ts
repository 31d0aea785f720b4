/** Which files go when there are too many. Pure. */
import { maxBy } from '../../../base/util/largest-owner.ts';
import { sizeOf } from '../attachment.ts';

/** What we know of a file on this device. */
export interface StoredFile {
  /** The id of the person who sent it, or {@link US}, or {@link SOMEBODY}. */
  readonly by: string;
  /** When it came, in ms since 1970. */
  readonly atMs: number;
  readonly isWhole: boolean;
}

/** The senders of files that we attached, and of those that no message has. */
export const US: string = 'f'.repeat(64);
export const SOMEBODY: string = '0'.repeat(64);

/**
 * Whoever takes most loses the oldest first. So nobody can push out what others sent. What we attached stays.
 * @param newest stays, however large it is: somebody just asked for it
 * @returns the names of those that go
 */
export function filesToEvict(
  files: ReadonlyMap<string, StoredFile>,
  maxBytes: number,
  newest: string,
): readonly string[] {
  const rooms = new Map<string, { bytes: number; readonly files: string[] }>();
  let bytes = 0;
  for (const [file, { by }] of [...files].sort(([, a], [, b]) => a.atMs - b.atMs)) {
    if (by === US) continue;
    const room = rooms.get(by) ?? { bytes: 0, files: [] };
    rooms.set(by, room);
    bytes += sizeOf(file);
    room.bytes += sizeOf(file);
    if (file !== newest) room.files.push(file);
  }
  const gone: string[] = [];
  while (bytes > maxBytes) {
    const fullest = maxBy([...rooms.values()], (room) => room.bytes);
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
