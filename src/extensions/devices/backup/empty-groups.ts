/** A page makes its group at its first load. Such a group gives way to a restore, as it does to `accept`. */
import { HearsayError } from '../../../base/errors.ts';
import { dataIn } from '../../../marks/payload-cbor-codec.ts';
import { invitesIn } from '../../../pals/invite-table.ts';
import { PALS } from '../../../pals/messages.ts';
import { SavedValuesView } from '../../../runtime/common/saved-values-view.ts';
import { eraseAgent } from '../../../store/agent-state-deletion.ts';
import { APP_VALUES } from '../../groups/core/group-storage.ts';
import { hasBytes } from '../../groups/history/pending-copies.ts';
import { GROUP, GROUPS, type SavedGroup } from '../../groups/invites/group-registry-agent.ts';
import { topicOf } from '../../groups/keys/group-credentials.ts';
import { readFriends, type NodeOnDisk } from './backup-content.ts';
import { membersOf } from '../../groups/invites/offline-device-admission.ts';

/**
 * The node's groups, by their keys in the registry.
 * @throws HearsayError `HEARSAY_BAD_CONFIG` if it has a friend, or a group that is shared or written in
 */
export async function expectOnlyEmptyGroups(device: NodeOnDisk): Promise<ReadonlyMap<string, SavedGroup>> {
  const saved = await savedBy(device, GROUPS);
  const keys = [...saved.keys()].filter((key) => key.startsWith(GROUP));
  const groups = new Map(keys.map((key) => [key, saved.get(key) as SavedGroup]));
  const invites = [...invitesIn(await savedBy(device, PALS)).values()];
  const isInviting = invites.some(({ group, expiresMs }) => typeof group === 'string' && expiresMs > device.nowMs);
  const areEmpty = await Promise.all([...groups.values()].map((group) => isEmpty(device, group)));
  if (!isInviting && !areEmpty.includes(false) && (await readFriends(device.store)).length === 0) return groups;
  throw new HearsayError('HEARSAY_BAD_CONFIG', {
    field: 'backup',
    message: 'There are groups or friends in this `dir` already. Restore the backup in a new one.',
  });
}

/** Erases the empty groups whose names the backup takes. Until it is written, they start again as empty ones. */
export async function eraseReplaced(
  { store }: NodeOnDisk,
  groups: ReadonlyMap<string, SavedGroup>,
  restored: object = {},
): Promise<void> {
  for (const [key, group] of groups) if (key in restored) await eraseAgent(store, topicOf(group));
}

async function isEmpty({ store, identity: { id: our } }: NodeOnDisk, group: SavedGroup): Promise<boolean> {
  if (group.creator !== our || group.before !== undefined) return false;
  const saved = (await store.readAgent(topicOf(group)))?.saved ?? new Map<string, Uint8Array>();
  const { members, grants } = membersOf(group, our, (dataIn(saved.get('roll')) ?? []) as readonly Uint8Array[]);
  const isWritten = [...saved].some(([key, value]) =>
    key.startsWith(APP_VALUES) ? hasBytes(dataIn(value)) : /^(m|block|floor)\//.test(key),
  );
  return !isWritten && [...members.values(), ...grants].every(({ device }) => device === our);
}

async function savedBy({ store }: NodeOnDisk, agent: string): Promise<SavedValuesView> {
  return new SavedValuesView((await store.readAgent(agent))?.saved ?? new Map());
}
