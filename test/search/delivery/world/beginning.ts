/** Makes the friends among whom a history begins, with their posts and backups. */
import { Disk } from '../../machine/disk.ts';
import { machine } from '../../machine/machine.ts';
import { MINUTE, SECOND, type Person } from '../history.ts';
import { LABELS, setupOf } from '../tables/core.ts';
import { backUp, link } from './device-actions.ts';
import { Device } from './device.ts';
import { post } from './message-actions.ts';
import { befriend, label, part } from './trust-actions.ts';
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
  for (const relay of world.relays) await relay.start();
  if (settings.core) return beginCore(world, friendships);
  async function visit(device: Device, work?: () => Promise<unknown>): Promise<void> {
    await device.open();
    await machine.time.pass(2 * SECOND);
    await work?.();
    if (!settings.neverMet) return;
    await machine.time.pass(STAY_MS);
    await device.stop();
  }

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

/** Each person has their first friend in the family, and their second at work. All have long been online. */
async function beginCore(world: World, friendships: readonly (readonly [Device, Device])[]): Promise<void> {
  const { settings, ledger } = world;
  const strangers = settings.open && settings.graph !== 'square' ? [new Device(world, 'Dan')] : [];
  for (const device of new Set([...world.devices, ...strangers])) {
    device.version = setupOf(settings, device.phone.person).version ?? 'whole';
    await device.open();
  }
  // An inviter that does not listen needs its address at the relay.
  if (!settings.noOutbox) await machine.time.pass(2 * SECOND);
  for (const [inviter, guest] of friendships) await befriend(inviter, guest);
  for (const choice of ledger.choices) choice.isSaved = true;
  for (const device of world.devices) {
    const { person: by, policy } = device.phone;
    for (const [at, { person: whom }] of policy.friends.toSorted((a, b) => a.bornAt - b.bornAt).entries())
      await label(device, { do: 'label', by, whom, label: LABELS[at] ?? 'work' });
    const [dropper, , whom] = settings.oneWay?.split(' ') ?? [];
    if (dropper === by) await part(device, { do: 'part', by, whom: whom as Person });
  }
  for (const { disk, phone } of world.devices) disk.writeMs = setupOf(settings, phone.person).writeMs ?? 0;
  await (settings.asleep ? machine.time.pass(SECOND).then(() => world.stopAll()) : machine.time.pass(MINUTE));
  ledger.beganAt = ledger.tick();
}
