/**
 * Persists the user's display name: the last `--name` given for a directory, or else the system's user name. The
 * command passes that name to the node, where a later rename, as on the page, overrides it.
 */
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { HearsayError } from '../../base/errors.ts';
import { nodeLimits } from '../../base/limits.ts';
import { readName as nameInEffect, replaceName } from '../../groups/devices/user-name.ts';
import type { NodeStatus } from '../../node/control/request-handler.ts';
import { DATABASE_FOLDER } from '../../store/database/level-helpers.ts';
import { openStore } from '../../store/open-store.ts';
import type { Store } from '../../store/store.ts';
import { ask, isRunning } from './control-client.ts';

export async function readName(dir: string): Promise<string> {
  // Trim the name, because an editor may have saved the file with a byte order mark and a final newline.
  return readFile(join(dir, 'name'), 'utf8').then((text) => text.trim() || userName(), userName);
}

/** Saves the display name. Call this after the node has started, so that the node has validated the name. */
export async function saveName(dir: string, name: string | undefined): Promise<void> {
  if (name !== undefined) await writeFile(join(dir, 'name'), name);
}

/** The name of the node that runs in `dir`, or else the name that the chat would start with. */
export async function currentName(dir: string): Promise<string> {
  const given = await readName(dir);
  if (await isRunning(dir)) return ((await ask(dir, { do: 'status' })) as NodeStatus).name ?? given;
  return (await withStore(dir, (store) => nameInEffect(store, given))) ?? given;
}

/** Changes the display name, at once if a node runs in `dir`, and otherwise for its next start. */
export async function changeName(dir: string, name: string): Promise<void> {
  if (await isRunning(dir)) await ask(dir, { do: 'rename', name });
  else await withStore(dir, (store) => replaceName(store, name));
  await saveName(dir, name);
}

/**
 * Uses the store of a stopped node. It starts no node, which would dial friends and tell them a name.
 * @returns `undefined` if there is no store, or a node without a control socket has it open, as on Windows
 */
async function withStore<T>(dir: string, use: (store: Store) => Promise<T>): Promise<T | undefined> {
  if (!existsSync(join(dir, DATABASE_FOLDER))) return undefined;
  const store = await openStore({ dir }, nodeLimits(), Date.now).catch((error: unknown) => {
    if (error instanceof HearsayError && error.code === 'HEARSAY_LOCKED') return undefined;
    throw error;
  });
  return store && use(store).finally(() => store.close());
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    // A container may run as a user without a name.
    return 'somebody';
  }
}
