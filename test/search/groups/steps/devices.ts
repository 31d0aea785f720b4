/** Steps of a person with several devices, and with backups. */
import type { StillThere } from '../../../../src/extensions/devices/me-types.ts';
import type { Device, Traits } from '../device.ts';
import { expectErasedBackup } from '../erasure.ts';
import type { Act } from '../model.ts';
import { at } from '../views.ts';
import type { World } from '../world.ts';
import { expectEffect, kind, onDevice, revokeIn } from './step.ts';

/** An act in each group, open or not, in which a device last saw another one, by its name for the group. */
function actsOf({ model }: World, by: Device, other: Device): readonly (readonly [name: string, act: Act])[] {
  return [...model.memoriesOf(by)].flatMap(([groupModel, { last }]) => {
    if (last?.isMember !== true || !last.listed.includes(other) || !by.node!.groups.includes(last.name)) return [];
    return (by.open.get(last.name)?.groupModel ?? groupModel) === groupModel
      ? [[last.name, model.act(by, groupModel)] as const]
      : [];
  });
}

/** The acts in the groups that `me.remove` or `me.revoke` did not report. */
function coveredIn(acts: ReturnType<typeof actsOf>, failed: readonly StillThere[]): readonly Act[] {
  return acts.flatMap(([name, act]) =>
    failed.some(({ group }) => group === name) ? [] : { ...act, outcome: 'done' as const },
  );
}

/** How many groups each device had at its last backup. */
const backedUp = new WeakMap<Device, { readonly atMs: number | undefined; readonly groups: number }>();
const groupCountAt = ({ node }: Device): number => node!.groups.length + node!.me.hidden.length;

function expectStale({ model }: World, device: Device): void {
  const [{ backedUpMs, isBackupStale }, last] = [device.node!.me, backedUp.get(device)];
  if (
    backedUpMs === undefined
      ? isBackupStale
      : last?.atMs === backedUpMs && last.groups !== groupCountAt(device) && !isBackupStale
  )
    model.broke('calls-take-effect', `${device.label} says isBackupStale: ${isBackupStale}`);
}

export const DEVICES = {
  /** A new device that is linked to nobody: of a new person, or of one who has others. */
  add: kind({
    weight: 0.3,
    draw(picker): ({ device: string } & Traits) | undefined {
      const device = picker.nextLabel(picker.pick(picker.world.users)?.person ?? 'Ann');
      return device === undefined ? undefined : { device };
    },
    async run(world, { device, ...traits }) {
      return world.find(device) === undefined && void (await world.wake(world.add(device, traits)));
    },
  }),

  /** Links a new device, or one that has run on its own. */
  link: onDevice(
    2,
    (picker) =>
      picker.onDevice((by) => {
        const ours = by.node!.me.devices.map(({ id }) => id);
        const apart = picker.world.users.filter(({ person, id }) => person === by.person && !ours.includes(id));
        const device = (picker.oneIn(2) ? picker.pick(apart)?.label : undefined) ?? picker.nextLabel(by.person);
        return device === undefined ? undefined : { device };
      }),
    async (world, by, args) => {
      const made = await world.try(by, () => by.node!.me.link({ confirm: () => true }));
      if (made.is !== 'done') return;
      const known = world.find(args.device);
      const device = known ?? world.add(args.device);
      if (device.isGone) return;
      const isDoubtful = by.isAiling || world.model.mayBeOut(by);
      const inGroups = [...by.open.values()].filter(({ isMember }) => isMember);
      await world.stop(device);
      device.parent ??= by;
      for (const { bars } of world.model.groupModels.values())
        for (const bar of bars)
          bar.isLifted ||= known !== undefined && bar.person === by.person && bar.device !== undefined;
      // It gives up the devices that it had.
      if (known !== undefined && world.model.wasCut(known)) {
        world.model.cut(by.person);
        world.model.relinked.add(by.person);
      }
      const { is } = await world.meet(by, device, () =>
        world.outcomeOf(device, () => device.start({ link: made.value })),
      );
      // After the yes, one side may list the other.
      if (is !== 'done') world.model.relinked.add(by.person);
      if (is !== 'done' || by.node === undefined || isDoubtful) return;
      expectEffect(world, by, 'a link', () => by.node!.me.devices.some(({ id }) => id === device.id));
      const lacking = inGroups.find((open) => open.isMember && !open.listed.includes(device));
      if (known === undefined && lacking !== undefined)
        world.model.broke('one-person', `${device.label} was linked, and is not in ${at(lacking)}`);
    },
  ),

  /** `me.remove` */
  lose: onDevice(
    1.5,
    (picker) =>
      picker.onDevice(
        ({ node }) => {
          const lost = picker.world.find(picker.pick(node!.me.devices.filter(({ isThis }) => !isThis))!.id);
          return lost && { device: lost.label, ...revokeIn(picker) };
        },
        ({ node }) => node!.me.devices.length > 1,
      ),
    async (world, by, { device, revoke }) => {
      const [{ model }, lost] = [world, world.find(device)];
      if (lost === undefined) return false;
      const [{ me }, acts] = [by.node!, actsOf(world, by, lost)];
      for (const groupModel of revoke ? model.groupModels.values() : []) groupModel.revoked.add(lost.person);
      const outcome = await world.try(by, () => me.remove(lost.id, { revoke }));
      if (outcome.is === 'unknown' && outcome.code === 'HEARSAY_UNREACHABLE')
        model.broke('calls-take-effect', `${by.label} must wait for others to remove ${lost.label}`);
      if (outcome.is === 'refused') return undefined;
      model.cut(by.person, undefined, by);
      lost.lostBy = by;
      if (outcome.is !== 'done') return undefined;
      for (const act of coveredIn(acts, outcome.value)) model.bar(act, 'lose', lost, [lost]);
      expectEffect(world, by, 'me.remove', () => !me.devices.some(({ id }) => id === lost.id));
      return undefined;
    },
  ),

  backup: onDevice(
    1.5,
    (picker) => picker.onDevice(() => ({ file: picker.number() })),
    async (world, by, { file }) => {
      const { me } = by.node!;
      const before = me.backups.map(({ id }) => id);
      const expectErased = expectErasedBackup(world, by);
      expectStale(world, by);
      const groups = groupCountAt(by);
      const made = await world.try(by, () => by.node!.me.backup());
      if (made.is !== 'done') return;
      expectErased(made.value.data);
      if (by.node !== undefined && groupCountAt(by) === groups) backedUp.set(by, { atMs: me.backedUpMs, groups });
      const news = me.backups.filter(({ id }) => !before.includes(id));
      world.backups.set(file, { by, backup: made.value, id: news.length === 1 ? news[0]!.id : undefined, revoked: [] });
      if (!world.model.wasCut(by)) expectEffect(world, by, 'me.backup', () => me.backedUpMs !== undefined);
    },
  ),

  revoke: onDevice(
    0.7,
    (picker) => {
      const [file, made] = picker.pick([...picker.world.backups]) ?? [];
      return (
        made &&
        picker.onDevice(
          () => ({ file: file! }),
          ({ person }) => person === made.by.person,
        )
      );
    },
    async (world, by, { file }) => {
      const [{ model }, { me }, made] = [world, by.node!, world.backups.get(file)];
      if (made?.id === undefined) return false;
      const acts = actsOf(world, by, made.by);
      const outcome = await world.try(by, () => me.revoke(made.id!));
      if (outcome.is === 'refused') return undefined;
      for (const device of world.devices)
        if (device.isRestored && device.person === by.person) model.cut(device, undefined, by);
      if (outcome.is !== 'done') return undefined;
      made.revoked.push(...coveredIn(acts, outcome.value));
      expectEffect(world, by, 'me.revoke', () => !me.backups.some(({ id }) => id === made.id));
      return undefined;
    },
  ),

  restore: kind({
    weight: 2,
    draw(picker) {
      const all = [...picker.world.backups];
      // People come back to the file that they know.
      const [file, made] =
        picker.pick(all.some(([, one]) => one.isUsed) && picker.oneIn(2) ? all.filter(([, one]) => one.isUsed) : all) ??
        [];
      const device = made && picker.nextLabel(made.by.person);
      return device === undefined ? undefined : { device, file: file! };
    },
    async run(world, args) {
      const made = world.backups.get(args.file);
      if (made === undefined || world.find(args.device) !== undefined) return false;
      const device = Object.assign(world.add(args.device), { parent: made.by, isRestored: true });
      made.isUsed = true;
      // It knows only what the backup does, which may have ended since.
      world.model.cut(device);
      for (const act of made.revoked) world.model.bar(act, 'revoke', device, [device]).isFirst = false;
      const { is } = await world.outcomeOf(device, () => device.start({ backup: made.backup }));
      if (is !== 'done') world.model.broke('starts-again', `${device.label} does not start from a backup`);
      expectEffect(world, device, 'a restore', () => device.node!.me.restored !== undefined);
      if (device.node !== undefined) await world.try(device, () => device.node!.me.confirmRestore());
      return undefined;
    },
  }),

  rename: onDevice(
    0.5,
    (picker) => picker.onDevice(({ person }) => ({ name: `${person} ${picker.number()}` })),
    async (world, by, { name }) => {
      if ((await world.try(by, () => by.node!.rename(name))).is === 'done' && by.node?.me.devices.length === 1)
        expectEffect(world, by, 'rename', () => by.node!.name === name);
    },
  ),
};
