/** What friends call the user: the last `--name` that was given for a directory, or else the user name. */
import { readFile, writeFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { join } from 'node:path';

export async function readName(dir: string): Promise<string> {
  // An editor may have saved the file, with a byte order mark and a final newline.
  return readFile(join(dir, 'name'), 'utf8').then((text) => text.trim() || userName(), userName);
}

/** Call it once the node has started, so that it has checked the name. */
export async function saveName(dir: string, name: string | undefined): Promise<void> {
  if (name !== undefined) await writeFile(join(dir, 'name'), name);
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    // A container may run as a user without a name.
    return 'somebody';
  }
}
