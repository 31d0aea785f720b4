/** Persists the user's display name: the last `--name` given for a directory, or else the system's user name. */
import { readFile, writeFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { join } from 'node:path';

export async function readName(dir: string): Promise<string> {
  // Trim the name, because an editor may have saved the file with a byte order mark and a final newline.
  return readFile(join(dir, 'name'), 'utf8').then((text) => text.trim() || userName(), userName);
}

/** Saves the display name. Call this after the node has started, so that the node has validated the name. */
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
