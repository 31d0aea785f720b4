/** The model and the checker of what a keeper for anybody has confirmed. */
import type { Checker } from './checkers.ts';
import type { Device, Open } from './device.ts';
import { groupApps } from './group-apps.ts';
import type { GroupModel, Said } from './model.ts';
import { at } from './views.ts';
import type { World } from './world.ts';

export const hasVanishings = (seed: number): boolean => seed >= 300_000_000 && seed < 400_000_000;

const all = new WeakMap<World, Set<Said>>();
const confirmedIn = (world: World): Set<Said> => all.get(world) ?? all.set(world, new Set()).get(world)!;

/** A member's receipt does not count, since that member may vanish, too. */
export function noteConfirmed(world: World): void {
  for (const { device, handle, running, isMember } of world.opens) {
    if (!isMember || running?.app.status.unconfirmed !== 0) continue;
    if (!world.isApart && !handle.keepers.some(({ hasAll }) => hasAll)) continue;
    for (const call of groupApps.get(world)!.calls)
      if (call.by === device && call.outcome === 'done') confirmedIn(world).add(call);
  }
}

/** The calls that were confirmed when their device was removed. */
const owed = new WeakSet<Said>();
const excused = new WeakSet<Device>();

/** A removal may lose the confirmed calls of its devices only if it names a keeper in `unheard`, or has `revoke`. */
export function noteCut(world: World, devices: readonly Device[], isExcused: boolean): void {
  if (isExcused) for (const device of devices) excused.add(device);
  for (const call of confirmedIn(world)) if (devices.includes(call.by)) owed.add(call);
}

/** Whether a removal or a revocation may have ended the device, or one that let it in. */
export function mayBeOut({ model }: World, device: Device, groupModel: GroupModel): boolean {
  return [...model.lineOf(device, groupModel)].some((one) => wasRemoved(one, groupModel));
}

function wasRemoved(device: Device, { bars }: GroupModel): boolean {
  return bars.some((bar) => (bar.device === undefined ? bar.person === device.person : bar.device === device));
}

/** Call it once a device has had time to read the keeper. */
export function expectConfirmed(world: World, open: Open): void {
  if (!open.isMember || open.running === undefined || wasRemoved(open.device, open.groupModel)) return;
  const [has, { listed }, { status }] = [new Set(open.running.list()), open, open.running.app];
  const isDue = (call: Said): boolean => listed.includes(call.by) || (owed.has(call) && !excused.has(call.by));
  const lacking = [...confirmedIn(world)].filter((call) => isDue(call) && !has.has(call.token));
  world.count('audit.devices');
  if (lacking.length === 0) return;
  const mayLackKey = world.namedKeepers[0]!.wasFull || mayBeOut(world, open.device, open.groupModel);
  if (mayLackKey && !status.isCaughtUp) return world.count('audit.told');
  const text = `${at(open)} lacks ${lacking.length} confirmed calls, such as ${lacking[0]!.token}`;
  world.model.broke('confirmed-stays', `${text}, with the status ${JSON.stringify(status)}`);
}

export const confirmedStays: Checker = {
  promise:
    'A call that a relay has confirmed reaches each remaining member and each open link, whoever vanishes. A removal may lose it only with `revoke`, or if `unheard` names a keeper. One that may lack the key, after a full disk or a concurrent removal, may instead say that it is not caught up',
  always(world) {
    if (hasVanishings(world.seed)) noteConfirmed(world);
    return [];
  },
};
