/** The checkers of what a removal does to the messages that members have accepted. */
import type { Checker } from './checkers.ts';
import type { Device, Open } from './device.ts';
import { groupApps, revocations } from './group-apps.ts';
import type { GroupModel, Said } from './model.ts';
import { roleAt } from './steps/roles.ts';
import { about, at, mayStall, messagesIn, showsAll } from './views.ts';
import type { World } from './world.ts';

/** For each call or chat message, the devices that have shown it under protocol v3. */
const holders = new WeakMap<Said, Set<Device>>();
/** The people who have seen themselves without the right to invite, in each group. */
const restricted = new WeakMap<GroupModel, Set<string>>();

function shownAt({ model }: World, open: Open): readonly Said[] {
  return [...(open.running?.list() ?? []).map((token) => model.said.get(token)!), ...messagesIn(open, model)];
}

function note(world: World, open: Open): void {
  const { device, groupModel, group } = open;
  const people = restricted.get(groupModel) ?? new Set<string>();
  restricted.set(groupModel, people);
  if (roleAt(open) === 'reader' || (roleAt(open) === 'member' && group.inviters === 'admins'))
    people.add(device.person);
  if (!open.isMember || !open.hasRoles) return;
  for (const said of shownAt(world, open))
    if (said.by !== device && said.hasRoles) holders.set(said, (holders.get(said) ?? new Set<Device>()).add(device));
}

/**
 * Whether no event excuses its loss: it falls into none of the gaps that docs/extensions/groups/membership.md lists.
 */
function isPromised({ model }: World, said: Said, holder: Device): boolean {
  const { by, groupModel } = said;
  const barred = restricted.get(groupModel)!;
  if (groupModel.revoked.has(by.person) || barred.has(by.person) || barred.has(holder.person)) return false;
  if (groupModel.contestedEpochs.size > 0 || model.wasPutBack(by) || by.isRestored || holder.wasFull) return false;
  const line = [...model.lineOf(by, groupModel)];
  if (line.some(({ person }) => groupModel.revoked.has(person))) return false;
  // A removal revokes the admissions that it has not seen, with all that these people held.
  if ([...model.lineOf(holder, groupModel)].some((one) => model.wasCut(one, groupModel))) return false;
  return groupModel.admissionsOf(by.person).length <= 1;
}

/** In each gap, the holder's app must have reported the loss, and each report counts once. */
function* silentLosses(world: World, open: Open): Iterable<string> {
  const { device, groupModel, running } = open;
  if (running?.app.isComplete !== true) return;
  const has = new Set(running.list());
  const isLost = (said: Said): boolean =>
    said.groupModel === groupModel && holders.get(said)?.has(device) === true && !has.has(said.token);
  const reported = new Map(revocations.get(device));
  for (const said of groupApps.get(world)?.calls.filter(isLost) ?? []) {
    const count = reported.get(said.by.person) ?? 0;
    reported.set(said.by.person, count - 1);
    if (count > 0) world.count('accepted.revoked');
    else yield `${at(open)} had accepted ${about(said)}, and has lost it without the event revoked`;
  }
}

function* lostChat(world: World, members: readonly Open[]): Iterable<string> {
  for (const open of members.filter(showsAll)) {
    const [{ device, groupModel }, has] = [open, new Set(messagesIn(open, world.model))];
    for (const said of world.model.memoryOf(open).shown) {
      if (said.kind !== 'message' || said.takenBack || said.groupModel !== groupModel || has.has(said)) continue;
      if (holders.get(said)?.has(device) === true && isPromised(world, said, device))
        yield `${at(open)} has lost ${about(said)}, which it had shown`;
    }
  }
}

export function acceptedStays(membersOf: (world: World) => Iterable<readonly Open[]>): Checker {
  return {
    promise:
      'A removal without `revoke` loses no message or app entry that a remaining member had accepted, if that member may invite and runs this release. An app that loses any other entry that it had accepted emits `revoked`',
    always(world) {
      for (const open of world.opens) note(world, open);
      return [];
    },
    *settled(world) {
      for (const members of membersOf(world)) yield* lostChat(world, members);
      for (const members of groupApps.has(world) ? membersOf(world) : []) {
        for (const open of members) yield* silentLosses(world, open);
        for (const said of groupApps.get(world)!.calls) {
          const isHolder = ({ device, groupModel }: Open): boolean =>
            groupModel === said.groupModel &&
            holders.get(said)?.has(device) === true &&
            isPromised(world, said, device);
          const holder = members.find(isHolder);
          for (const open of holder === undefined ? [] : members)
            if (open.running?.app.isComplete && !mayStall(world, open) && !open.running.list().includes(said.token))
              yield `${at(open)} lacks ${about(said)}, which ${holder!.device.label} had accepted`;
        }
      }
    },
  };
}

export const REMOVED_WRITE_NOTHING: Checker = {
  promise: 'Nothing that a removed device writes reaches a member once all have heard of the removal',
  *always({ model, devices }) {
    // A backup or an old copy makes a device that has not heard.
    if (devices.some((device) => device.isRestored || model.wasPutBack(device))) return;
    for (const { device, said, where } of model.reads)
      if (
        device.person !== said.by.person &&
        said.listed.includes(device) &&
        said.heardByAll.some((bar) => model.keepsOut(bar, said.by))
      )
        yield `${device.label} has ${about(said)} in ${where}, which was written after all had heard of the removal`;
  },
};
