/** Removes a member for the page and the chat, which warn first if that may lose something. */
import { HearsayError } from '../../base/errors.ts';
import type { Group } from '../../groups/group.ts';
import type { PeerId } from '../../base/ids.ts';

/** @returns the names of the members who are away, if that prevented it. Empty: the person is removed */
export function removeMember(
  group: Pick<Group, 'remove'>,
  person: PeerId,
  now: boolean,
  unfriend = false,
): Promise<readonly string[]> {
  return orAway(group.remove(person, { now, ...(unfriend && { unfriend }) }));
}

/** @returns the names of the members who are away, if that made the call fail. Empty: it is done */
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
