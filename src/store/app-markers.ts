/** Marks the agents that `node.run` has started outside any group. Backups include them, and no built-in agent. */
import type { Store } from './store.ts';

const APP_MARKER_PREFIX = 'app/';

export function markApp(store: Store, name: string): void {
  store.writeMeta(APP_MARKER_PREFIX + name, Uint8Array.of(1));
}

export async function isMarked(store: Store, name: string): Promise<boolean> {
  return (await store.readMeta(APP_MARKER_PREFIX + name)) !== undefined;
}
