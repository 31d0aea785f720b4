/**
 * Removes a group member on behalf of the web page and `hearsay chat`. Both warn the user first if messages of offline
 * members may be lost.
 */
import { HearsayError } from '../../base/errors.ts';
import type { Group } from '../../groups/group-types.ts';
import type { PeerId } from '../../base/ids.ts';

/**
 * Removes a person from a group. Unless `now` is set, members who are offline prevent the removal.
 * @returns the names of the offline members if they prevented the removal; empty on success
 */
export function removeMember(
  group: Pick<Group, 'remove'>,
  person: PeerId,
  now: boolean,
  unfriend = false,
): Promise<readonly string[]> {
  return orAway(group.remove(person, { now, ...(unfriend && { unfriend }) }));
}

/**
 * Waits for a change of a group's membership, and turns a failure due to offline members into a result.
 * @returns the names of the offline members that prevented the change; empty on success
 */
export async function orAway(call: Promise<void>): Promise<readonly string[]> {
  try {
    await call;
    return [];
  } catch (error) {
    const names = error instanceof HearsayError && error.code === 'HEARSAY_UNREACHABLE' ? error.value : undefined;
    if (Array.isArray(names) && names.length > 0) return names as readonly string[];
    throw error;
  }
}
