/** Tells whether all other devices have left a group, which changes how this device uses keepers. */
import type { GroupKeepersPort } from './keeper-ports.ts';

/** Whether this device is in the group, and there were other devices, all of which have left or been removed. */
export function isLastMember({ our, members: { members } }: GroupKeepersPort): boolean {
  return members.size > 1 && [...members.values()].every(({ device, isIn }) => isIn === (device === our));
}
