/** Selects the records of the group registry that protocol v1 has left. */
import { dataIn } from '../../../../marks/payload-cbor-codec.ts';
import { GROUP, PENDING_LEAVE, type Predecessor, type SavedPendingLeave } from '../../invites/group-registry-agent.ts';
import { versionOf } from '../../keys/group-credentials.ts';

/** The saved values of an agent. */
export type EncodedValues = ReadonlyMap<string, Uint8Array>;

interface RegistryRecord {
  readonly key: string;
  readonly group: Predecessor;
  readonly leave?: SavedPendingLeave;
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
