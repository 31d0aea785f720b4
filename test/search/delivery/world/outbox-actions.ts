/** The steps at the seam between the core and the outbox, which act while the app is closed or nobody answers. */
import { machine } from '../../machine/machine.ts';
import { SECOND, type Step } from '../history.ts';
import { checkCounted } from '../model/stranded.ts';
import { startLines } from './core-lines.ts';
import type { Device } from './device.ts';
import { block, label, part } from './trust-actions.ts';
import { STAY_MS } from './world.ts';

/** A little more than the pause after which an outbox asks `onWatch` again. */
const ASKED_AGAIN_MS = 17 * SECOND;

export async function changeClosed(device: Device, step: Step): Promise<unknown> {
  const change = step.change === 'blocked' ? block : step.change === 'friends' ? part : label;
  if (device.isOpen) await device.closeApp();
  device.phone.changedClosedAt = device.world.ledger.tick();
  const result = await change(device, step);
  await machine.time.pass(2 * SECOND);
  return step.andBack ? change(device, step) : result;
}

/** A script starts the node without `outbox`, which erases it. */
export async function outboxOff(device: Device): Promise<void> {
  const { world, phone } = device;
  await device.stop();
  phone.changedClosedAt = world.ledger.tick();
  await device.start({ outbox: false });
  await machine.time.pass(STAY_MS);
  await device.stop();
  world.ledger.relayChanged();
  if (world.relays.every(({ isGood }) => isGood)) phone.erasedAt = world.ledger.relayChangedAt;
}

/** The user adds a stranger by id, tries an invite that has ended, and writes. The stranger adds the user later. */
export async function refusedInvite(guest: Device): Promise<unknown> {
  const { world, phone } = guest;
  const { ledger } = world;
  const isKnown = ({ phone: other }: Device): boolean =>
    other === phone ||
    ledger.choices.some(({ by, whom }) => [phone, other].includes(by) && [phone.person, other.person].includes(whom));
  const inviter = world.devices.find((one) => !isKnown(one));
  if (inviter === undefined) return false;
  async function visit(device: Device, work?: () => unknown): Promise<void> {
    await world.stopAll();
    await device.open();
    await machine.time.pass(STAY_MS / 2);
    await work?.();
    await machine.time.pass(STAY_MS / 2);
    await device.stop();
  }
  const add = async (by: Device, other: Device): Promise<void> => {
    const choice = ledger.choose(by.phone, 'friends', other.phone.person, true);
    await by.call(by.node.pals.meet(other.id));
    choice.isSaved = true;
  };
  let link = '';
  await visit(inviter, async () => {
    if (inviter.node.addresses.length > 0) link = await inviter.call(inviter.node.pals.invite());
    if (link !== '') await inviter.call(inviter.node.pals.uninvite(link));
  });
  if (link === '') return false;
  await visit(guest, async () => {
    await add(guest, inviter);
    guest.node.pals.redeem(link, { wait: true }).catch(() => undefined);
    await machine.time.pass(SECOND);
    await startLines(guest, {}, 2)();
  });
  await visit(inviter);
  await visit(guest, () => {
    guest.look();
    if (world.relays.every(({ isGood }) => isGood)) checkCounted(ledger, phone, inviter.phone);
  });
  return visit(inviter, () => add(inviter, guest));
}

/** From now on, the user's `onWatch` accepts everybody. Nothing else tells the node. */
export async function approve(device: Device): Promise<void> {
  device.phone.hasApproved = true;
  device.world.ledger.relayChanged();
  await machine.time.pass(ASKED_AGAIN_MS);
}

/** The user writes a large line over a slow connection, closes the app, and blocks a friend. */
export async function closeInUpload(device: Device, step: Step): Promise<unknown> {
  const { world, phone } = device;
  await device.stop();
  device.uplink.delayMs = 700;
  await device.open();
  await machine.time.pass(2 * STAY_MS);
  const [first, blocked] = [world.ledger.messages.length, phone.policy.blocked];
  await startLines(device, { bytes: 7_000 }, 1)();
  await machine.time.pass(SECOND / 4);
  await device.closeApp();
  phone.changedClosedAt = world.ledger.tick();
  await block(device, step);
  await machine.time.pass(2 * STAY_MS);
  const reader = phone.policy.blocked.find((one) => !blocked.includes(one));
  const line = world.ledger.message(first);
  // By now the relay has the take-back.
  if (
    reader !== undefined &&
    device.isServed &&
    !line.holders.has(reader) &&
    world.relays.every(({ isGood }) => isGood)
  )
    line.takenBackFrom = { reader, tick: world.ledger.tick() };
  return undefined;
}
