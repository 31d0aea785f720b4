/** Steps of a person with several devices, and with backups. */
import type { Traits } from '../device.ts';
import { expectEffect, kind, onDevice } from './step.ts';

export const DEVICES = {
  /** A new device that is linked to nobody: of a new person, or of one who has others. */
  add: kind({
    weight: 0.3,
    draw(dice): ({ device: string } & Traits) | undefined {
      const device = dice.nextLabel(dice.pick(dice.world.users)?.person ?? 'Ann');
      return device === undefined ? undefined : { device };
    },
    async run(world, { device, ...traits }) {
      return world.find(device) === undefined && void (await world.wake(world.add(device, traits)));
    },
  }),

  /** Links a new device, or one that has run on its own. */
  link: onDevice(
    2,
    (dice) =>
      dice.onDevice((by) => {
        const ours = by.node!.me.devices.map(({ id }) => id);
        const apart = dice.world.users.filter(({ person, id }) => person === by.person && !ours.includes(id));
        const device = (dice.oneIn(2) ? dice.pick(apart)?.label : undefined) ?? dice.nextLabel(by.person);
        return device === undefined ? undefined : { device };
      }),
    async (world, by, args) => {
      const made = await world.try(by, () => by.node!.me.link({ confirm: () => true }));
      if (made.is !== 'done') return;
      const known = world.find(args.device);
      const device = known ?? world.add(args.device);
      if (device.isGone) return;
      await world.stop(device);
      device.parent ??= by;
      for (const { bars } of world.model.rooms.values())
        for (const bar of bars)
          bar.isLifted ||= known !== undefined && bar.person === by.person && bar.device !== undefined;
      // It gives up the devices that it had.
      if (known !== undefined && world.model.wasCut(known)) world.model.cut(by.person);
      const { is } = await world.meet(by, device, () =>
        world.outcomeOf(device, () => device.start({ link: made.value })),
      );
      if (is === 'done' && !world.model.wasCut(by))
        expectEffect(world, by, 'a link', () => by.node!.me.devices.some(({ id }) => id === device.id));
    },
  ),

  /** `me.remove` */
  lose: onDevice(
    1.5,
    (dice) =>
      dice.onDevice(
        ({ node }) => {
          const lost = dice.world.find(dice.pick(node!.me.devices.filter(({ isThis }) => !isThis))!.id);
          return lost && { device: lost.label, now: !dice.oneIn(3) };
        },
        ({ node }) => node!.me.devices.length > 1,
      ),
    async (world, by, { device, now }) => {
      const [{ model }, lost] = [world, world.find(device)];
      if (lost === undefined) return false;
      const { groups, me } = by.node!;
      const views = [...model.memoriesOf(by)].filter(([, { last }]) => last?.isMember && last.listed.includes(lost));
      const acts = views.flatMap(([room, { last }]) =>
        groups.includes(last!.name) && (by.open.get(last!.name)?.room ?? room) === room
          ? [[last!.name, model.act(by, room)] as const]
          : [],
      );
      const outcome = await world.try(by, () => me.remove(lost.id, { now }));
      if (outcome.is === 'refused' || (outcome.is === 'unknown' && outcome.code === 'HEARSAY_UNREACHABLE'))
        return undefined;
      model.cut(by.person, undefined, by);
      if (outcome.is !== 'done') return undefined;
      for (const [name, act] of acts)
        if (!outcome.value.some(({ group }) => group === name))
          model.bar({ ...act, outcome: 'done' }, 'lose', lost, [lost]);
      expectEffect(world, by, 'me.remove', () => !me.devices.some(({ id }) => id === lost.id));
      return undefined;
    },
  ),

  backup: onDevice(
    1.5,
    (dice) => dice.onDevice(() => ({ file: dice.number() })),
    async (world, by, { file }) => {
      // That ends the backup which it began with, and with it other devices that began with the same.
      if (by.isRestored) world.model.cut(by.person, undefined, by);
      const made = await world.try(by, () => by.node!.me.backup());
      if (made.is !== 'done') return;
      world.backups.set(file, { by, backup: made.value });
      expectEffect(world, by, 'me.backup', () => by.node!.me.backedUpMs !== undefined);
    },
  ),

  restore: kind({
    weight: 2,
    draw(dice) {
      const [file, made] = dice.pick([...dice.world.backups]) ?? [];
      const device = made && dice.nextLabel(made.by.person);
      return device === undefined ? undefined : { device, file: file! };
    },
    async run(world, args) {
      const made = world.backups.get(args.file);
      if (made === undefined || world.find(args.device) !== undefined) return false;
      const device = Object.assign(world.add(args.device), { parent: made.by, isRestored: true });
      // It knows only what the backup does, which may have ended since.
      world.model.cut(device);
      const { is } = await world.outcomeOf(device, () => device.start({ backup: made.backup }));
      if (is !== 'done') world.model.broke('starts-again', `${device.label} does not start from a backup`);
      return undefined;
    },
  }),

  rename: onDevice(
    0.5,
    (dice) => dice.onDevice(({ person }) => ({ name: `${person} ${dice.number()}` })),
    async (world, by, { name }) => {
      if ((await world.try(by, () => by.node!.rename(name))).is === 'done' && by.node?.me.devices.length === 1)
        expectEffect(world, by, 'rename', () => by.node!.name === name);
    },
  ),
};
