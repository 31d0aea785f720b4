/**
 * Records and checks which of the agents that have state in the node's database are apps that the user runs, so that
 * backups can include them. The other agents are hearsay's own, such as those that store groups.
 */
import type { Store } from '../../store/store.ts';

/**
 * The prefix of the database keys which record that an agent is one of the user's apps, and not an internal agent such
 * as a group's. The agent's name follows it. Backups include the agents that have such a key.
 */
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
