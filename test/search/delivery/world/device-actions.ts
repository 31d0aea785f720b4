/** The steps that add, lose and change devices. Users follow the guides. */
import { save, type Agent } from '../../../../src/base/agent.ts';
import { Disk } from '../../machine/disk.ts';
import { machine } from '../../machine/machine.ts';
import type { Step } from '../history.ts';
import { checkRestoredTrust } from '../model/duties.ts';
import { Device } from './device.ts';
import { sayAtOnce } from './message-actions.ts';
import { STAY_MS } from './world.ts';

const DRAFT_KIB = 20;

export async function link(device: Device): Promise<unknown> {
  const { world, phone } = device;
  if (world.devicesOf(phone.person).length > 1 || !world.relays.every(({ isGood }) => isGood)) return false;
  await device.stop();
  await device.open();
  await machine.time.pass(STAY_MS / 2);
  const linked = new Device(world, phone.person);
  await linked.open({ link: await device.call(device.node.me.link({ confirm: () => true })) });
  await sayAtOnce(linked);
  await machine.time.pass(STAY_MS);
  // The earlier backup is stale.
  if (device.backup !== undefined) await backUp(device);
  await linked.stop();
  return device.stop();
}

export async function backUp(device: Device): Promise<void> {
  const tick = device.world.ledger.tick();
  device.backup = { file: await device.call(device.node.me.backup()), tick };
}

/** The phone is lost for good. A user who has no backup yet makes one instead. */
export async function restore(device: Device): Promise<unknown> {
  const { world, phone, backup } = device;
  if (backup === undefined) {
    await device.open();
    await backUp(device);
    await device.stop();
    return false;
  }
  device.kill();
  phone.lostAt = world.ledger.tick();
  const next = new Device(world, phone.person);
  phone.successor = next.phone;
  next.phone.backedUpAt = backup.tick;
  await next.open({ backup: backup.file });
  next.lookAtPolicy();
  if (world.devicesOf(phone.person).length === 1) checkRestoredTrust(world.ledger, next.phone);
  await sayAtOnce(next);
  return remove(next, device);
}

/** The user goes on with another device, or else quits. Two people always stay. */
export async function lose(device: Device): Promise<unknown> {
  const { world, phone } = device;
  if (new Set(world.devices.map((one) => one.phone.person)).size < 3) return false;
  device.kill();
  phone.lostAt = world.ledger.tick();
  const [other] = world.devicesOf(phone.person);
  return other && remove(other, device);
}

async function remove(device: Device, lost: Device): Promise<void> {
  await device.open();
  await machine.time.pass(STAY_MS);
  const { me } = device.node;
  const isListed = me.devices.some(({ id }) => id === lost.id);
  if (isListed) await device.call(me.remove(lost.id));
  await machine.time.pass(STAY_MS);
  device.look();
  await device.stop();
  if (isListed) lost.phone.removedAt = device.world.ledger.tick();
}

/** The device returns to a copy of its directory. */
export async function oldCopy(device: Device): Promise<unknown> {
  const { copy, phone, world } = device;
  if (copy === undefined || world.ledger.phonesOf(phone.person).some(({ bornAt }) => bornAt > copy.tick)) return false;
  await device.stop();
  device.disk = new Disk(copy.disk);
  device.received.clear();
  device.copy = undefined;
  device.backup = undefined;
  phone.rolledBackAt = world.ledger.tick();
  return true;
}

export async function update(device: Device, { version = 'without' }: Step): Promise<void> {
  await device.stop();
  device.version = version;
}

/** Another app fills the journal, which all apps of a node share. */
export async function otherApp(device: Device, { kiB = 80 }: Step): Promise<void> {
  const drafts: Agent = { onPoke: ({ data }) => save('draft', data) };
  const app = await device.call(device.node.run('drafts', drafts));
  for (let at = 0; at < kiB; at += DRAFT_KIB) await device.call(app.poke('save', `${at}`.padEnd(DRAFT_KIB * 1_024)));
  await device.call(app.close());
}

/** The handler hangs at its first message, until the user kills the app. */
export async function hang(device: Device): Promise<void> {
  await device.stop();
  device.hangs = true;
  await device.open().finally(() => (device.hangs = false));
  await machine.time.pass(STAY_MS);
  device.kill();
}
