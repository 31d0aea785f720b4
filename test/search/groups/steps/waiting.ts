/** Steps in which somebody uses a link with `wait: true` while its inviter is off, and restarts meanwhile. */
import type { HearsayError } from '../../../../src/base/errors.ts';
import type { Device } from '../device.ts';
import { HOUR, SECOND, type World } from '../world.ts';
import { accept, invite } from './members.ts';
import { inGroup, onDevice, running, type Picker } from './step.ts';

/** What happens during a wait. */
interface Absence {
  /** How long the inviter stays off, beyond a few seconds. */
  readonly hours: number;
  readonly restart?: 'stop' | 'kill';
  /** The newcomer ends the wait with `uninvite`. */
  readonly cancels?: true;
  /** The newcomer crashes at this write after the inviter's return. */
  readonly write?: number;
}

interface Wait {
  readonly device: Device;
  readonly inviter: Device;
  readonly link: string;
  call(): Promise<unknown>;
}

/** Twice the longest pause between two attempts, and the time of a silent link. */
const RETURN_SECONDS = 120;

function drawAbsence(picker: Picker): Absence {
  const restart = picker.pick([undefined, 'stop', 'kill'] as const);
  return {
    hours: picker.pick([0, 0, 1, 30]),
    ...(restart !== undefined && { restart }),
    ...(picker.oneIn(6) && { cancels: true }),
    ...(picker.oneIn(4) && { write: 1 + picker.below(6) }),
  };
}

const isWaiting = ({ device, link }: Wait): boolean => device.node?.pals.waiting().includes(link) ?? true;

/** The inviter is off, and the newcomer calls. The link has to stay saved until the newcomer cancels. */
async function waitAlone(world: World, wait: Wait, { hours, restart, cancels }: Absence) {
  const { device, inviter, link } = wait;
  const caller: { hears?: string } = {};
  await world.stop(inviter);
  wait.call().then(
    () => (caller.hears = 'done'),
    ({ code }: HearsayError) => (caller.hears = code),
  );
  await world.pass(3 * SECOND);
  if (cancels) {
    await world.try(device, () => device.node!.pals.uninvite(link));
    // It does not recall a request that is on its way.
    await world.pass(40 * SECOND);
  }
  if (restart === 'stop') await world.stop(device);
  if (restart === 'kill') device.kill();
  await world.wake(device);
  await (hours === 0 ? world.pass(5 * SECOND) : world.jump(hours * HOUR));
  if (isWaiting(wait) === (cancels === true))
    world.model.broke(
      'waits-end',
      `${device.label} ${cancels ? 'still waits' : 'no longer waits'} for ${inviter.label}`,
    );
  if (caller.hears !== (cancels || restart === 'stop' ? 'HEARSAY_CLOSED' : undefined))
    world.model.broke(
      'waits-end',
      `the call at ${device.label} ended with ${caller.hears} while ${inviter.label} was off`,
    );
  return caller;
}

/** @returns whether the wait ended without `invite-failed` */
async function outlast(world: World, wait: Wait, absence: Absence): Promise<boolean> {
  const [{ device, inviter }, { restart, cancels, write }] = [wait, absence];
  const failures = device.failedInvites;
  const caller = await waitAlone(world, wait, absence);
  const { node } = device;
  // The call of a device that turns out to be removed asks the inviter once more.
  const isPending = (): boolean =>
    isWaiting(wait) || (restart === undefined && device.node === node && caller.hears === undefined);
  await world.meet(device, inviter, async () => {
    await world.wake(inviter);
    if (write !== undefined)
      device.disk.crash = { writesLeft: write, isWritten: write % 2 === 0, kill: () => device.kill() };
    for (let i = 0; i < RETURN_SECONDS && isPending(); i += 1) {
      await world.wake(device);
      await world.pass(SECOND);
    }
    device.disk.crash = undefined;
    await world.wake(device);
    await world.pass(3 * SECOND);
  });
  if (isPending()) world.model.broke('waits-end', `${device.label} still waits, though ${inviter.label} is back`);
  return cancels !== true && device.failedInvites === failures;
}

/** A failing disk could make the wait outlive its step, and the model could not tell when it admits somebody. */
const areSound = (...devices: readonly Device[]): boolean => !devices.some(({ isAiling }) => isAiling);

export const WAITING = {
  joinLater: inGroup(
    2,
    (picker) =>
      picker.inGroup((open) => {
        const isAny = picker.oneIn(4);
        const isNew = ({ person }: Device) => isAny || !open.listed.some((one) => one.person === person);
        const who = picker.user((one) => one.person !== open.device.person && isNew(one));
        return who && { who: who.label, ...(picker.oneIn(2) && { as: open.name }), ...drawAbsence(picker) };
      }),
    async (world, open, { who, as, ...absence }) => {
      const [{ model }, device, inviter] = [world, running(world, who), open.device];
      if (device === undefined || !areSound(device, inviter)) return false;
      const invitation = await invite(world, open, {});
      if (invitation === undefined) return undefined;
      const { link, groupModel } = invitation;
      await accept(world, device, invitation, as, async (options) => {
        const call = () => device.node!.accept(link, { ...options, wait: true });
        const isIn = await outlast(world, { device, inviter, link, call }, absence);
        const isSure = isIn && !model.wasCut(device, groupModel) && !model.mayBeOut(device);
        const has = [...device.open.values()].some((one) => one.groupModel === groupModel && one.isMember);
        if (isSure && !has) model.broke('waits-end', `${who} waited for ${inviter.label}, and is no member`);
        return absence.cancels !== true;
      });
      return undefined;
    },
  ),

  befriendLater: onDevice(
    1,
    (picker) =>
      picker.onDevice((by) => {
        const whom = picker.user(({ person }) => person !== by.person);
        return whom && { whom: whom.label, ...drawAbsence(picker) };
      }),
    async (world, device, { whom, ...absence }) => {
      const inviter = running(world, whom);
      if (inviter === undefined || !areSound(device, inviter)) return false;
      world.model.gossip.wants(device, inviter);
      world.model.gossip.wants(inviter, device);
      const made = await world.try(inviter, () => inviter.node!.pals.invite());
      if (made.is !== 'done') return undefined;
      const link = made.value;
      const call = () => device.node!.pals.redeem(link, { wait: true });
      const isDone = await outlast(world, { device, inviter, link, call }, absence);
      // A friend drops a device that its user has removed.
      if (isDone && device.lostBy === undefined && !device.node!.pals.mutuals().includes(inviter.id))
        world.model.broke('waits-end', `${device.label} waited for ${whom}, and they are no friends`);
      if (absence.cancels && inviter.node!.pals.placesLeft(link) === 0)
        world.model.broke('waits-end', `${device.label} redeemed a link of ${whom} after uninvite`);
      return undefined;
    },
  ),
};
