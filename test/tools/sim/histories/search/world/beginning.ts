/** Makes the friends among whom a history begins, with their posts and backups. */
import { Disk } from '../../machine/disk.ts';
import { machine } from '../../machine/machine.ts';
import { MINUTE, SECOND } from '../history.ts';
import { backUp, link } from './device-actions.ts';
import { Device } from './device.ts';
import { post } from './message-actions.ts';
import { befriend, label } from './trust-actions.ts';
import { STAY_MS, type World } from './world.ts';

export async function begin(world: World): Promise<void> {
  const { settings, ledger } = world;
  const ann = new Device(world, 'Ann');
  const bob = new Device(world, 'Bob');
  const cat = new Device(world, 'Cat');
  bob.version = settings.earlier ?? (settings.outdated ? 'without' : 'whole');
  const friendships: [Device, Device][] = [
    [ann, bob],
    [bob, cat],
  ];
  if (settings.graph === 'triangle') friendships.push([ann, cat]);
  if (settings.graph === 'square') {
    const dan = new Device(world, 'Dan');
    friendships.push([ann, dan], [cat, dan]);
  }
  async function visit(device: Device, work?: () => Promise<unknown>): Promise<void> {
    await device.open();
    await machine.time.pass(2 * SECOND);
    await work?.();
    if (!settings.neverMet) return;
    await machine.time.pass(STAY_MS);
    await device.stop();
  }

  for (const relay of world.relays) await relay.start();
  for (const [inviter, guest] of friendships) await visit(inviter, () => befriend(inviter, guest));
  for (const choice of ledger.choices) choice.isSaved = true;
  await visit(ann, () => label(ann, { do: 'label', by: 'Ann', whom: 'Bob' }));
  if (settings.twoDevices) await link(ann);
  if (settings.furnished) {
    await visit(ann, async () => {
      await post(ann, { do: 'post', by: 'Ann' }, 0);
      await post(ann, { do: 'post', by: 'Ann', key: 1, to: 'family', extra: true }, 0);
    });
    await visit(cat, () => post(cat, { do: 'post', by: 'Cat' }, 0));
  }
  for (const device of [...world.devices, ...world.devices]) await visit(device);
  if (settings.backedUp) for (const device of world.devices) await visit(device, () => backUp(device));
  await world.stopAll();
  for (const device of world.devices) device.copy = { disk: new Disk(device.disk), tick: ledger.tick() };
  for (const relay of world.relays) relay.copy = new Disk(relay.disk);
  ledger.beganAt = ledger.tick();
  if (!settings.longOpen) return;
  await bob.open();
  await machine.time.pass(11 * MINUTE);
}
