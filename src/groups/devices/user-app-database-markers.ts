/** Distinguishes the user's apps from the other agents in the node's database, such as groups. */
import type { Store } from '../../store/store.ts';

/** The prefix of the database's metadata keys that mark an agent as an app. */
const APP_MARKER_PREFIX = 'app/';

/**
 * Whether an agent may be one of the user's apps, judging by its name alone. To know for sure, a caller has to load the
 * agent's saved state from disk. This filter avoids loading state that may be large and never belongs to an app: that
 * of groups, of `node.me`, and the data that this node stores as a keeper.
 */
export function mayBeApp(name: string): boolean {
  return !/^(group\/[0-9a-f]{48}|hearsay\/(me|kept|kept-for-members))$/.test(name);
}

/**
 * Records in the database that this agent is one of the user's apps, so that backups include it. Call it for an agent
 * that `node.run` has started outside of any group.
 */
export function markApp(store: Store, name: string): void {
  store.writeMeta(APP_MARKER_PREFIX + name, Uint8Array.of(1));
}

export async function isMarked(store: Store, name: string): Promise<boolean> {
  return (await store.readMeta(APP_MARKER_PREFIX + name)) !== undefined;
}
