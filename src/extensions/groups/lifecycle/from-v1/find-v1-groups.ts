/** Finds the saved groups of protocol v1 at a node's start. Only a node that has one loads the code that moves them. */
import { lazily } from '../../../../base/util/lazy-import.ts';
import { dataIn } from '../../../../marks/payload-cbor-codec.ts';
import type { Store } from '../../../../store/store.ts';
import {
  GROUP,
  GROUPS,
  PENDING_LEAVE,
  type Predecessor,
  type SavedPendingLeave,
} from '../../invites/group-registry-agent.ts';
import { versionOf } from '../../keys/group-credentials.ts';

const loadMove = /* @__PURE__ */ lazily(() => import('./move-from-v1.ts'));

/** The saved values of an agent. */
export type EncodedValues = ReadonlyMap<string, Uint8Array>;

interface RegistryRecord {
  readonly key: string;
  readonly group: Predecessor;
  readonly leave?: SavedPendingLeave;
}

/**
 * Call it before the registry runs, which would open a group for a newcomer.
 * @throws HearsayError `HEARSAY_STORE_FAILED`
 */
export async function moveV1Groups(store: Store): Promise<void> {
  const registry = await store.readAgent(GROUPS);
  if (registry !== undefined && recordsWithV1(registry.saved).length > 0) await (await loadMove()).moveInStore(store);
}

/** The groups and pending leaves that are of v1, or have a predecessor of v1. */
export function recordsWithV1(registry: EncodedValues): readonly RegistryRecord[] {
  const records = [...registry].flatMap(([key, value]): readonly RegistryRecord[] => {
    if (key.startsWith(GROUP)) return [{ key, group: dataIn(value) as Predecessor }];
    if (!key.startsWith(PENDING_LEAVE)) return [];
    const leave = dataIn(value) as SavedPendingLeave;
    return [{ key, group: leave.group, leave }];
  });
  return records.filter(({ group }) => hasV1(group));
}

function hasV1(group: Predecessor | undefined): boolean {
  return group !== undefined && (versionOf(group) === 1 || hasV1(group.before));
}
