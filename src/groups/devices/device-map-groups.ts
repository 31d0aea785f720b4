/** The groups in the map of our devices, and which of those devices can run each of them. */
import { isAboveV2, isSpoken, versionOf } from '../keys/credentials.ts';
import type { GroupCredentials } from '../keys/credentials.ts';
import type { PeerId } from '../../base/ids.ts';
import { DEVICE, GROUP, NEWER_GROUP, SPEAKS } from './device-map.ts';
import type { DeviceMap } from './device-map.ts';

/** A group as the map has it. */
export interface GroupEntry extends GroupCredentials {
  readonly name: string;
  /** Our user's first device there. */
  readonly person: PeerId;
  /** See `SavedGroup.replaces`. */
  readonly replaces?: string | undefined;
}

/** By id, also those of versions that this node does not speak. */
export function groupEntries(map: DeviceMap): ReadonlyMap<string, GroupEntry> {
  return new Map([...map.all<GroupEntry>(GROUP), ...map.all<GroupEntry>(NEWER_GROUP)]);
}

export function groupKey(id: string, group: GroupCredentials): string {
  return (isAboveV2(group) ? NEWER_GROUP : GROUP) + id;
}

/** The entries that delete the note of a group. */
export function withoutGroup(id: string): Readonly<Record<string, null>> {
  return { [GROUP + id]: null, [NEWER_GROUP + id]: null };
}

/** Whether a device has said that it speaks this version, or need not say so. */
export function speaks(map: DeviceMap, device: PeerId, version: number): boolean {
  return !isAboveV2({ rules: version }) || isSpoken({ rules: version }, Number(map.get(SPEAKS + device)));
}

/** Whether a device is too old for one of our groups. */
export function missesGroups(map: DeviceMap, device: PeerId): boolean {
  return [...groupEntries(map).values()].some((group) => isTooOld(map, device, versionOf(group)));
}

/** Whether a device is known not to speak this version. One that was linked a moment ago has written nothing yet. */
export function isTooOld(map: DeviceMap, device: PeerId, version: number): boolean {
  return map.get(DEVICE + device) !== undefined && !speaks(map, device, version);
}
