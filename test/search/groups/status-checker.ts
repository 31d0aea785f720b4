/** The checker of `app.status`, among friends and in groups. */
import type { AppStatus, OnlineStatus, StatusSource } from '../../../src/index.ts';
import type { Checker } from './checkers.ts';
import type { Device, Open } from './device.ts';
import { groupApps } from './group-apps.ts';
import { mayStall } from './views.ts';
import type { World } from './world.ts';

type Source = StatusSource<OnlineStatus>;

const emitted = new WeakMap<Source, OnlineStatus>();

function* appsIn({ running, opens }: World): Iterable<readonly [Device, Source]> {
  for (const device of running) if (device.tips !== undefined) yield [device, device.tips.app];
  for (const open of opens) if (open.running !== undefined) yield [open.device, open.running.app];
}

function* amongFriends({ app, devices, running, model }: World): Iterable<string> {
  // A peer also confirms a call that it then loses, or drops because it has blocked the author.
  const keepsAll = (device: Device): boolean =>
    running.includes(device) && device.tips !== undefined && !model.wasPutBack(device);
  if (app !== 'object' || !devices.every(keepsAll) || model.gossip.hasBlocks) return;
  for (const device of running) {
    const own = [...model.gossip.tips.values()].filter(({ by, isDone }) => by === device && isDone);
    const lone = own.filter(({ text }) => !running.some((one) => one !== device && one.tips!.list().includes(text)));
    const { unconfirmed } = device.tips!.app.status as AppStatus;
    if (unconfirmed < lone.length) yield `only ${device.label} has ${lone.length} calls, and it counts ${unconfirmed}`;
  }
}

function* inGroup(world: World, members: readonly Open[]): Iterable<string> {
  const healthy = members.filter((one) => one.running?.app.isComplete && !mayStall(world, one));
  for (const { device, name, running } of healthy.length > 1 ? healthy : []) {
    const { status } = running!.app;
    if (!status.isCaughtUp || status.unconfirmed > 0)
      yield `${device.label}'s app in "${name}" stays at ${JSON.stringify({ ...status, online: undefined })}`;
  }
}

export function statusHolds(membersOf: (world: World) => Iterable<readonly Open[]>): Checker {
  return {
    promise:
      '`status$` follows `status`. Among friends it counts each call that only its author has, and members who meet end up caught up and confirmed',
    *always(world) {
      for (const [device, app] of appsIn(world)) {
        if (!emitted.has(app)) app.status$.subscribe((status) => emitted.set(app, status));
        const ids = app.status.online.map(({ id }) => id);
        if (new Set(ids).size < ids.length) yield `${device.label} lists somebody twice as online`;
      }
    },
    *settled(world) {
      for (const [{ label }, app] of appsIn(world)) {
        const [last, now] = [emitted.get(app) ?? app.status, app.status].map((status) => JSON.stringify(status));
        if (last !== now) yield `${label} has the status ${now}, and last emitted ${last}`;
      }
      for (const { device, name, running, isMember } of world.opens)
        if (isMember && running?.app.status.isRemoved) yield `${device.label} is in "${name}", and says isRemoved`;
      yield* amongFriends(world);
      for (const members of groupApps.has(world) ? membersOf(world) : []) yield* inGroup(world, members);
    },
  };
}
