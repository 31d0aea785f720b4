/** Reads and changes the user's display name in the database of a node that is not running. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { HearsayError } from '../../base/errors.ts';
import { nodeLimits } from '../../base/limits.ts';
import { readName, replaceName } from '../../groups/devices/user-name.ts';
import { DATABASE_FOLDER } from '../../store/database/level-helpers.ts';
import { openStore } from '../../store/open-store.ts';
import type { Store } from '../../store/store.ts';

/** The display name that the node in `dir` would have if it were started with the name `given`. */
export async function readStoredName(dir: string, given: string): Promise<string> {
  return (await withStore(dir, (store) => readName(store, given))) ?? given;
}

export async function replaceStoredName(dir: string, name: string): Promise<void> {
  await withStore(dir, (store) => replaceName(store, name));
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
