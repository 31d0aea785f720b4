/**
 * Removes a group member or a lost device on behalf of the web page and the command. For a member, both warn the user
 * first if messages of offline members may be lost.
 */
import { HearsayError } from '../../base/errors.ts';
import type { Group } from '../groups/group-types.ts';
import type { Me, RemovalReport } from '../devices/me-types.ts';
import type { PeerId } from '../../base/ids.ts';
import type { PalsHandle } from '../../pals/pals-handle.ts';

/**
 * @param pals given if the friendship is to end, too
 * @returns the names of the offline members if they prevented the removal; empty on success
 */
export async function removeMember(
  group: Pick<Group, 'remove' | 'people'>,
  person: PeerId,
  force: boolean,
  pals?: PalsHandle,
): Promise<readonly string[]> {
  const devices = group.people.find(({ id, me }) => id === person && !me)?.devices ?? [];
  const away = await orAway(group.remove(person, { force }));
  if (away.length === 0) for (const device of devices) if (pals?.targets().includes(device)) await pals.part(device);
  return away;
}

/** @returns the names of the offline members, or of the unsent data, that made the call fail; empty on success */
export async function orAway(call: Promise<unknown>): Promise<readonly string[]> {
  try {
    await call;
    return [];
  } catch (error) {
    const names = error instanceof HearsayError && error.code === 'HEARSAY_UNREACHABLE' ? error.value : undefined;
    if (Array.isArray(names) && names.length > 0) return names as readonly string[];
    throw error;
  }
}

export async function removeDevice(me: Me, device: PeerId): Promise<RemovalReport> {
  const result = await me.remove(device);
  const { unread, mayBeInNewerGroups, backups } = result;
  return { stillThere: [...result], unread, mayBeInNewerGroups, backups };
}
