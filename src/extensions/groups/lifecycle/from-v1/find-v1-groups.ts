/** Finds the saved groups of protocol v1 at a node's start. Only a node that has one loads the code that moves them. */
import { lazily } from '../../../../base/util/lazy-import.ts';
import type { Store } from '../../../../store/store.ts';
import { GROUPS } from '../../invites/group-registry-agent.ts';
import { recordsWithV1 } from './v1-records.ts';

const loadMove = /* @__PURE__ */ lazily(() => import('./move-from-v1.ts'));

/**
 * Call it before the registry runs, which would open a group for a newcomer.
 * @throws HearsayError `HEARSAY_STORE_FAILED`
 */
export async function moveV1Groups(store: Store): Promise<void> {
  const registry = await store.readAgent(GROUPS);
  if (registry !== undefined && recordsWithV1(registry.saved).length > 0) await (await loadMove()).moveInStore(store);
}
