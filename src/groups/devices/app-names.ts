/** Distinguishes the user's apps from the other agents in the store, such as groups. */
import type { Store } from '../../store/store.ts';

/** The prefix of the store's meta keys that mark an agent as an app. */
const APP_MARKER_PREFIX = 'app/';

/** Whether the name is neither that of a group's topic nor of a part of the node that may hold much data. */
export function mayBeApp(name: string): boolean {
  return !/^(group\/[0-9a-f]{48}|hearsay\/(me|kept|kept-for-members))$/.test(name);
}

/** Records that `node.run` has started an agent, outside of any group. */
export function markApp(store: Store, name: string): void {
  store.writeMeta(APP_MARKER_PREFIX + name, Uint8Array.of(1));
}

export async function isMarked(store: Store, name: string): Promise<boolean> {
  return (await store.readMeta(APP_MARKER_PREFIX + name)) !== undefined;
}
