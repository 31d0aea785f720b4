/** Searches the bytes of a directory. Use needles that do not compress, since LevelDB's tables use Snappy. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** @returns the names of the files that hold these bytes */
export function filesWith(dir: string, needle: Uint8Array | string): string[] {
  return readdirSync(dir, { recursive: true, encoding: 'utf8' }).filter((name) => {
    const path = join(dir, name);
    // Closing LevelDB's file LOCK would release the lock of this process.
    if (name.endsWith('LOCK') || statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return false;
    return readFileSync(path).includes(Buffer.from(needle));
  });
}
