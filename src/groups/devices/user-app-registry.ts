/** Distinguishes the user's apps from the other agents in the node's database, such as groups. */
import type { Store } from '../../store/store.ts';

/** The prefix of the database's metadata keys that mark an agent as an app. */
const APP_MARKER_PREFIX = 'app/';

/**
 * Whether an agent of this name may be one of the user's apps. Callers read an agent's saved state to find out for
 * sure, so this rules out the agents whose state may be large: groups, and some built-in agents.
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
