/**
 * Records the option `name` of a node's last start, so that the `hearsay` command can start that node with the same
 * one. Any other value would rename the user, and undo an earlier `node.rename`. The record is a file, since the
 * command needs it before the database is open. An empty file means that the node had no such option.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

const pathIn = (dir: string): string => join(dir, 'db', 'name-option');

/** @returns `''` if the last start had no `name`, and `undefined` if no start is recorded */
export function readNameOption(dir: string): Promise<string | undefined> {
  return readFile(pathIn(dir), 'utf8').catch(() => undefined);
}

/** Never rejects, since a node must also start on a full disk. The next start then tries again. */
export async function recordNameOption(dir: string, name: string = ''): Promise<void> {
  if ((await readNameOption(dir)) !== name) await writeFile(pathIn(dir), name).catch(() => undefined);
}
