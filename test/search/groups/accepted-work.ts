/** The checkers of what a removal does to the entries of apps. */
import type { Checker } from './checkers.ts';
import type { Device, Open } from './device.ts';
import { groupApps, revocations } from './group-apps.ts';
import type { GroupModel, Said } from './model.ts';
import { roleAt } from './steps/roles.ts';
import { about, at, mayStall } from './views.ts';
import type { World } from './world.ts';

/** For each call, the devices whose apps have shown it under protocol v3. */
const holders = new WeakMap<Said, Set<Device>>();
/** The people who have seen themselves without the right to invite, in each group. */
const restricted = new WeakMap<GroupModel, Set<string>>();

function note(world: World, open: Open): void {
  const { device, groupModel, group } = open;
  const people = restricted.get(groupModel) ?? new Set<string>();
  restricted.set(groupModel, people);
  if (roleAt(open) === 'reader' || (roleAt(open) === 'member' && group.inviters === 'admins'))
    people.add(device.person);
  if (!open.isMember || !open.hasRoles) return;
  for (const said of open.running!.list().map((token) => world.model.said.get(token)!))
    if (said.by !== device && said.hasRoles) holders.set(said, (holders.get(said) ?? new Set<Device>()).add(device));
}

/** Whether no event excuses its loss: it falls into none of the gaps that docs/reference/membership.md lists. */
function isPromised({ model }: World, said: Said, holder: Device): boolean {
  const { by, groupModel } = said;
  const barred = restricted.get(groupModel)!;
  if (groupModel.revoked.has(by.person) || barred.has(by.person) || barred.has(holder.person)) return false;
  if (groupModel.contestedEpochs.size > 0 || model.wasPutBack(by) || by.isRestored || holder.wasFull) return false;
  // A removal still revokes the admissions that it has not seen, with all that these people wrote or held.
  const above = [...model.lineOf(by, groupModel)].filter(({ person }) => person !== by.person);
  if ([...above, ...model.lineOf(holder, groupModel)].some((one) => model.wasCut(one, groupModel))) return false;
  return said.isByKnownMember && groupModel.admissionsOf(by.person).length <= 1;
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

export function acceptedStays(membersOf: (world: World) => Iterable<readonly Open[]>): Checker {
  return {
    promise:
      'A removal without `revoke` loses no app entry that a remaining member had accepted, if that member may invite and runs this release. An app that loses any other entry that it had accepted emits `revoked`',
    always(world) {
      for (const open of world.opens) if (open.running !== undefined) note(world, open);
      return [];
    },
    *settled(world) {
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
