/** What devices show of their groups, in the forms that checkers compare and print. */
import type { Device, Open } from './device.ts';
import type { Said } from './model.ts';
import type { World } from './world.ts';

export function messagesIn({ group }: Open, model: World['model']): readonly Said[] {
  return group.history.flatMap((message) => model.messageOf(message) ?? []);
}

/** Whether its history has to be whole. A device that was full stores fewer messages, and says so. */
export function showsAll({ device, groupModel, group }: Open): boolean {
  return !mayHaveEvicted(device) && !device.wasFull && !groupModel.muters.has(device.person) && !group.hasOlder;
}

/** Whether a device has a small retention, or began with the backup of such a device. Evicted messages never return. */
function mayHaveEvicted({ traits, isRestored, parent }: Device): boolean {
  return traits.keep !== undefined || (isRestored && mayHaveEvicted(parent!));
}

/**
 * The members of each group who follow one owner. Two devices may never meet if both began with backups, or if the only
 * one that knew both addresses was destroyed, or follows another owner.
 */
export function membersByGroup({ opens, devices, model }: World): Iterable<readonly Open[]> {
  const isAnyGone = devices.some(({ isGone }) => isGone);
  const left = new Set(opens.filter(({ isMember }) => isMember));
  const all: Open[][] = [];
  for (const first of left) {
    const members = [first];
    const isContested = model.roles.isContested(first.groupModel);
    left.delete(first);
    for (const one of members)
      for (const other of left) {
        if (other.groupModel !== first.groupModel || (isContested && other.reign !== one.reign)) continue;
        const areKnown = one.listed.includes(other.device) || other.listed.includes(one.device);
        const isRestored = one.device.isRestored && other.device.isRestored;
        const mayMeet = (areKnown || !isRestored) && (!(isAnyGone || isContested) || one.device.met.has(other.device));
        if (mayMeet && left.delete(other)) members.push(other);
      }
    all.push(members);
  }
  return all;
}

/**
 * Whether messages may stall for a member, since followers of another owner have removed it, or somebody who let it
 * in. Their keys exclude it, and its own side does not rotate against them.
 */
export function mayStall({ opens, model }: World, { device, groupModel, reign }: Open): boolean {
  if (!model.roles.isContested(groupModel)) return false;
  const removed = [...model.lineOf(device, groupModel)].filter((one) => model.wasCut(one, groupModel));
  return opens
    .filter((other) => other.groupModel === groupModel && other.isMember && other.reign !== reign)
    .some(({ listed }) => !listed.includes(device) && removed.some((one) => !listed.includes(one)));
}

/** Devices that are out and can reach no member, since those whom they know are destroyed. */
export function untoldIn(world: World): readonly Open[] {
  const { model, devices } = world;
  const isOut = ({ groupModel, device }: Open): boolean => groupModel.bars.some((bar) => model.keepsOut(bar, device));
  if (!devices.some(({ isGone }) => isGone)) return [];
  return [...membersByGroup(world)].filter((members) => members.every(isOut)).flat();
}

export function* differences([first, ...others]: readonly Open[], viewOf: (open: Open) => string): Iterable<string> {
  for (const other of others)
    if (viewOf(other) !== viewOf(first!))
      yield `${at(first!)} has [${viewOf(first!)}], ${at(other)} has [${viewOf(other)}]`;
}

export const labelsOf = (world: World, ids: readonly string[]): string =>
  String(ids.map((id) => world.find(id)?.label ?? 'a spare key').sort());
export const at = ({ device, name }: Open): string => `${device.label}'s "${name}"`;
export const about = ({ token, by }: Said): string => `${token} of ${by.label}`;
