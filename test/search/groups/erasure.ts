/** Checks that the text of a message that was taken back leaves disks and backups, in groups of protocol v3. */
import type { Checker } from './checkers.ts';
import type { Device, Open } from './device.ts';
import { unmasked } from '../machine/primitives.ts';
import type { Model, Said } from './model.ts';
import { about } from './views.ts';
import type { World } from './world.ts';

/** How long a running node may take to purge its files (docs/reference/storage.md). */
const PURGE_MS = 60_000;
/** After ten purges in a row a node waits longer. Leaving and keeping cause some that the model does not count. */
const PROMPT_PURGES = 6;

/** A message that was taken back and its edits, as far as they have to be erased. */
function erasedWith(model: Model, message: Said): readonly Said[] {
  const { takenBack, groupModel } = message;
  const isErasable = ({ hasRoles }: Said): boolean => hasRoles || model.world.strict.has('text-stays');
  if (takenBack?.groupModel !== groupModel || !isErasable(message) || !model.stands(takenBack)) return [];
  // Another group has a copy, or the take-back may have stopped counting.
  if (model.groupModelsFor(message).length > 1 || model.wasCut(takenBack.by)) return [];
  return [message, ...[...model.said.values()].filter((one) => one.original === message && isErasable(one))];
}

/** The texts that a device has to have erased, since it has hidden their messages. */
function erasedAt(model: Model, device: Device, beforeMs: number = Infinity): readonly Said[] {
  const hidden = [...model.memoriesOf(device).values()].flatMap((memory) => [...memory.hidden]);
  return hidden.flatMap(([said, sinceMs]) => (sinceMs < beforeMs ? erasedWith(model, said) : []));
}

/** Call it before a backup is made. @returns checks the file */
export function expectErasedBackup({ model }: World, device: Device): (file: Uint8Array) => void {
  const texts = erasedAt(model, device);
  return (file) => {
    const said = texts.find(({ token }) => unmasked(file, token));
    if (said !== undefined) model.broke('erased', `a new backup of ${device.label} has ${about(said)}`);
  };
}

/** The keepers that the uploader of a text can still reach, whichever member that was. */
function keepersOf(
  { model, devices }: World,
  { groupModel, epoch }: Said,
  members: readonly Open[],
): readonly Device[] {
  if (members.length === 0 || devices.some((device) => model.wasCut(device, groupModel, epoch) || device.wasFull))
    return [];
  return devices.filter(({ id }) => members.every(({ group }) => group.keepers.some((keeper) => keeper.id === id)));
}

export const ERASED: Checker = {
  promise:
    'A text that was taken back leaves the disk of a member within a minute, and is at no newcomer, in no later backup and at no keeper',
  *always({ model, running, counts, nowMs }) {
    if ((counts.get('step.takeBack') ?? 0) + (counts.get('step.leave') ?? 0) > PROMPT_PURGES) return;
    for (const device of running.filter(({ wasFull, startedMs }) => !wasFull && startedMs < nowMs - PURGE_MS))
      for (const said of erasedAt(model, device, nowMs - PURGE_MS))
        if (device.disk.has(said.token)) yield `${device.label} has ${about(said)} on its disk after a minute`;
  },
  *settled(world) {
    const { model, opens } = world;
    for (const said of [...model.said.values()].flatMap((message) => erasedWith(model, message))) {
      const members = opens.filter(({ groupModel, isMember }) => groupModel === said.groupModel && isMember);
      for (const { device } of members)
        if (device.disk.has(said.token)) yield `${device.label} has ${about(said)} on its disk`;
      for (const { disk, label } of keepersOf(world, said, members))
        if ([...disk.entries.values()].some((value) => unmasked(value, said.token)))
          yield `the keeper ${label} has ${about(said)}, which the group key decrypts`;
    }
  },
};
