/** Distinguishes the user's apps from the other agents in the node's database, such as groups. */
import type { Store } from '../../store/store.ts';

/** The prefix of the database's metadata keys that mark an agent as an app. */
const APP_MARKER_PREFIX = 'app/';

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
