/** What goes wrong around the nodes: power, disks, clocks, the network, and people who stay away. */
import type { Device } from '../device.ts';
import { Disk } from '../../machine/disk.ts';
import { DAY, HOUR, MINUTE, SECOND, type World } from '../world.ts';
import { send } from './messages.ts';
import { kind, type Picker, type Kind } from './step.ts';

/** A fault of one device. Keepers have them, too, unless `fits` says otherwise. */
function fault<More>(
  weight: number,
  fits: (device: Device) => boolean,
  more: (picker: Picker) => More,
  run: (world: World, device: Device, args: More) => Promise<void> | void,
): Kind<{ device: string } & More> {
  return {
    weight,
    isFault: true,
    draw(picker) {
      const mayKeep = picker.oneIn(3);
      const device = picker.pick(
        (mayKeep ? picker.world.devices : picker.world.users).filter((one) => !one.isGone && fits(one)),
      );
      return device && { device: device.label, ...more(picker) };
    },
    async run(world, args) {
      const device = world.find(args.device);
      return device !== undefined && !device.isGone && fits(device) && run(world, device, args);
    },
  };
}

const isOn = ({ node }: Device): boolean => node !== undefined;
const isUser = ({ traits }: Device): boolean => traits.isKeeper !== true;
const nothing = (): object => ({});

/** A device comes online, perhaps writes in each of its groups, and goes off again. */
async function visit(world: World, device: Device, number?: number): Promise<void> {
  if (!(await world.wake(device))) return;
  await world.pass(6 * SECOND);
  const open = [...device.open.values()].find(({ isMember }) => isMember);
  if (open !== undefined && number !== undefined) await send(world, open, number);
  await world.pass(2 * SECOND);
  await world.stop(device);
}

export const FAULTS = {
  stop: fault(4, isOn, nothing, (world, device) => world.stop(device)),

  start: fault(
    6,
    (device) => !isOn(device),
    nothing,
    async (world, device) => void (await world.wake(device)),
  ),

  visit: fault(
    2,
    (device) => !isOn(device) && isUser(device),
    (picker) => ({ n: picker.number() }),
    (world, device, { n }) => visit(world, device, n),
  ),

  kill: fault(1, isOn, nothing, (_world, device) => device.kill()),

  /** The node dies at one of its next writes, in whatever step that is. */
  crashAtWrite: fault(
    1.5,
    isOn,
    (picker) => ({ write: 1 + picker.below(6), isWritten: picker.oneIn(2) }),
    (_world, device, { write, isWritten }) => {
      device.disk.crash = { writesLeft: write, isWritten, kill: () => device.kill() };
    },
  ),

  fillDisk: fault(
    0.5,
    ({ disk }) => !disk.isFull,
    nothing,
    (world, device) => {
      device.disk.isFull = device.wasFull = true;
      world.model.gossip.forget(device);
    },
  ),

  freeDisk: fault(
    3,
    ({ disk }) => disk.isFull,
    nothing,
    (_world, { disk }) => void (disk.isFull = false),
  ),

  /** Clocks of two nodes may differ by a day. */
  setClock: fault(
    0.7,
    () => true,
    (picker) => ({ aheadMinutes: picker.pick([-660, -120, -1, 0, 1, 120, 660]) }),
    (_world, device, { aheadMinutes }) => void (device.clockAheadMs = aheadMinutes * MINUTE),
  ),

  copyDirectory: fault(0.5, isUser, nothing, async (world, device) => {
    await world.stop(device);
    const disk = new Disk(device.disk);
    await world.wake(device);
    device.copy = { disk, step: world.model.step, isLinked: (device.node?.me.devices.length ?? 0) > 1 };
  }),

  putCopyBack: fault(
    1,
    ({ copy }) => copy !== undefined,
    nothing,
    async (world, device) => {
      await world.stop(device);
      world.model.putBack(device, device.copy!.step);
      if (!device.copy!.isLinked) world.model.relinked.add(device.person);
      [device.disk, device.copy] = [device.copy!.disk, undefined];
      await world.wake(device);
    },
  ),

  /** The device falls into a lake. */
  destroy: fault(0.3, isUser, nothing, (world, device) => {
    device.kill();
    device.isGone = true;
    world.model.forgets(device, 0);
  }),

  /** A link breaks. Frames on their way are lost, and the other side goes on sending for a while. */
  loseFrames: fault(
    2,
    ({ links, node }) => node !== undefined && links!.peers().length > 0,
    (picker) => ({ link: picker.below(8), silenceMs: picker.pick([0, 2 * SECOND, 30 * SECOND]) }),
    (_world, { links }, { link, silenceMs }) => {
      const peers = links!.peers();
      links!.breakLink(peers[link % peers.length]!, silenceMs);
    },
  ),

  /** Reaches nobody, not even a keeper. */
  goOffline: fault(
    1.5,
    ({ island }) => island >= 0,
    nothing,
    (world, device) => {
      device.island = -1;
      world.rewire();
    },
  ),

  /** Some devices reach only each other, and the keepers. */
  partition: kind({
    weight: 1.5,
    isFault: true,
    draw: (picker) => ({ island: picker.world.users.filter(() => picker.oneIn(2)).map(({ label }) => label) }),
    async run(world, { island }) {
      for (const device of world.devices) device.island = Number(island.includes(device.label));
      world.rewire();
    },
  }),

  /** From now on, members only ever meet at a keeper, if there is one. */
  keepApart: kind({
    weight: 0.7,
    isFault: true,
    draw: ({ world }) => (world.isApart ? undefined : {}),
    async run(world) {
      world.isApart = true;
      world.rewire();
    },
  }),

  heal: kind({
    weight: 2,
    isFault: true,
    draw: ({ world }) => (world.isApart || world.devices.some(({ island }) => island !== 0) ? {} : undefined),
    async run(world) {
      for (const device of world.devices) device.island = 0;
      world.isApart = false;
      world.rewire();
    },
  }),

  /** All computers sleep. */
  sleep: kind({
    weight: 1,
    isFault: true,
    draw: (picker) => ({ hours: picker.pick([1, 30, 8 * 24, 32 * 24]) }),
    run: (world, { hours }) => world.jump(hours * HOUR),
  }),

  /** For weeks or months, everybody is off, but for a few who look in now and then, one at a time. */
  absence: kind({
    weight: 0.5,
    isFault: true,
    draw(picker) {
      const visitors = picker.world.users.filter(() => picker.oneIn(3)).map(({ label }) => label);
      return { visitors: visitors.slice(0, 2), everyDays: 7 + picker.below(22), times: 1 + picker.below(6) };
    },
    async run(world, { visitors, everyDays, times }) {
      for (const device of world.users) await world.stop(device);
      for (let i = 0; i < times; i += 1) {
        await world.jump(everyDays * DAY);
        for (const device of world.users) if (visitors.includes(device.label)) await visit(world, device);
      }
    },
  }),
};
