/** Removes a member for the page and the chat, which warn first if that may lose something. */
import { HearsayError } from '../../errors.ts';
import type { Group } from '../../groups/group.ts';
import type { PeerId } from '../../ids.ts';

/** @returns the names of the members who are away, if that prevented it. Empty: the person is removed */
export async function removeMember(
  group: Pick<Group, 'remove'>,
  person: PeerId,
  now: boolean,
  unfriend = false,
): Promise<readonly string[]> {
  try {
    await group.remove(person, { now, ...(unfriend && { unfriend }) });
    return [];
  } catch (error) {
    const names = error instanceof HearsayError && error.code === 'HEARSAY_UNREACHABLE' ? error.value : undefined;
    if (Array.isArray(names) && names.length > 0) return names as readonly string[];
    throw error;
  }
}
