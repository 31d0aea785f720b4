/** Steps that change roles and the owner. Only the histories of protocol v3 draw them. */
import type { MemberRole } from '../../../../src/extensions/groups/membership/membership-log.ts';
import type { Device, Open } from '../device.ts';
import { hasPersonalLinks } from '../personal-links.ts';
import type { Terms } from '../roles-model.ts';
import { at } from '../views.ts';
import type { Outcome, World } from '../world.ts';
import { expectEffect, insisting, inGroup, type Picker } from './step.ts';

/** Blocks of this many seeds create their groups under protocol v2 and v3 in turn. */
const BLOCK = 100_000;
export const FIRST_V3_SEED = BLOCK + 1;
export const hasRoles = (seed: number): boolean => Math.floor((seed - 1) / BLOCK) % 2 === 1 || hasPersonalLinks(seed);
/** In three of eleven histories with roles, groups begin under v2, and get their roles by an upgrade. */
export const beginsWithV2 = (seed: number): boolean => seed % 11 < 3;

export const personOf = ({ group }: Open, device: Device | undefined) =>
  group.people.find(({ devices }) => devices.includes(device?.id as never));
export const roleAt = ({ group }: Open): MemberRole | undefined => group.people.find(({ me }) => me)?.role;
export const isOfficer = (role: MemberRole | undefined): boolean => role === 'owner' || role === 'admin';

/** Mostly a group in which the device has one of these roles, and another person in it. */
function withRole<More>(picker: Picker, roles: readonly string[], more: () => More) {
  const isAny = picker.oneIn(6);
  return picker.inGroup(
    ({ listed, device }) => {
      const whom = picker.pick(listed.filter(({ person }) => person !== device.person));
      return whom && { whom: whom.label, ...more() };
    },
    (open) => isAny || roles.includes(roleAt(open) ?? ''),
  );
}

/** Reports a call that a role may make and was refused for its role, or that it may not make and resolved. */
export function expectRight(world: World, open: Open, call: string, outcome: Outcome<unknown>, isAllowed: boolean) {
  if (isAllowed ? outcome.is === 'refused' && outcome.code === 'HEARSAY_REFUSED' : outcome.is === 'done')
    world.model.broke('rights-hold', `${at(open)} ${isAllowed ? 'cannot' : 'can'} ${call}`);
}

/**
 * Makes a call that changes roles.
 * @param may whether the caller's role allows it, given the role of each person whom it concerns
 * @returns whether the call resolved
 */
async function change(
  world: World,
  open: Open,
  terms: Terms,
  call: () => Promise<void>,
  may: (ours: MemberRole, ...theirs: readonly MemberRole[]) => boolean = (ours) => ours === 'owner',
): Promise<boolean> {
  const [{ model }, { device, groupModel }] = [world, open];
  const people = [device.person, ...Object.keys(terms.roles ?? {})];
  const roles = people.flatMap((person) => model.roles.settledRoleOf(open, person) ?? []);
  const act = {
    ...model.act(device, groupModel),
    isByOfficer: isOfficer(model.roles.settledRoleOf(open, device.person)),
  };
  const outcome = await world.try(device, call);
  if (roles.length === people.length)
    expectRight(world, open, `set ${JSON.stringify(terms)}`, outcome, may(roles[0]!, ...roles.slice(1)));
  model.roles.change({ ...act, outcome: outcome.is }, terms);
  return outcome.is === 'done';
}

/** Every other owner who leaves names a successor. */
export function drawSuccessor(picker: Picker, open: Open): { successor?: string } {
  const others = roleAt(open) === 'owner' ? open.listed.filter(({ person }) => person !== open.device.person) : [];
  return others.length > 0 && picker.oneIn(2) ? { successor: picker.pick(others)!.label } : {};
}

async function follow(world: World, open: Open): Promise<false | void> {
  const [{ roles }, { device, group, groupModel }] = [world.model, open];
  const proposal = group.proposals.at(-1);
  if (proposal === undefined) return false;
  if (!roles.isContested(groupModel)) roles.contest(groupModel);
  if ((await world.try(device, () => group.follow(proposal.person))).is === 'done')
    expectEffect(
      world,
      device,
      'follow',
      () => (personOf(open, world.find(proposal.person))?.role ?? 'owner') === 'owner',
    );
}

export const ROLES = {
  upgrade: inGroup(
    1,
    (picker) =>
      picker.inGroup(
        () => ({}),
        ({ hasRoles }) => !hasRoles,
      ) ?? picker.inGroup(() => ({})),
    async (world, { device, group, groupModel }) => {
      const act = world.model.act(device, groupModel);
      groupModel.upgrades.push(act);
      act.outcome = (await world.try(device, () => group.upgrade())).is;
      if (act.outcome === 'done') expectEffect(world, device, 'upgrade', () => group.protocolVersion === 3);
    },
  ),

  setRole: inGroup(
    12,
    (picker) =>
      withRole(picker, ['owner', 'admin'], () => ({
        role: picker.pick(['admin', 'admin', 'member', 'reader', 'reader'] as const),
      })),
    async (world, open, { whom, role }) => {
      const target = world.find(whom);
      const person = personOf(open, target);
      if (target === undefined || person === undefined) return false;
      const may = (ours: MemberRole, theirs?: MemberRole): boolean =>
        ours === 'owner' ? theirs !== 'owner' : ours === 'admin' && !isOfficer(role) && !isOfficer(theirs);
      if (
        await change(
          world,
          open,
          { roles: { [target.person]: role } },
          () => insisting((force) => open.group.setRole(person.id, role, { force })),
          may,
        )
      )
        expectEffect(world, open.device, 'setRole', () => (personOf(open, target)?.role ?? role) === role);
      return undefined;
    },
  ),

  setInviters: inGroup(
    2,
    (picker) =>
      withRole(picker, ['owner'], () => ({ inviters: picker.pick(['admins', 'admins', 'members'] as const) })),
    async (world, open, { inviters }) => {
      if (await change(world, open, { inviters }, () => open.group.setInviters(inviters)))
        expectEffect(world, open.device, 'setInviters', () => open.group.inviters === inviters);
    },
  ),

  handOver: inGroup(
    5,
    (picker) => withRole(picker, ['owner'], () => ({})),
    async (world, open, { whom }) => {
      const target = world.find(whom);
      const person = personOf(open, target);
      if (target === undefined || person === undefined) return false;
      const roles = { [open.device.person]: 'admin', [target.person]: 'owner' } as const;
      if (await change(world, open, { roles }, () => open.group.handOver(person.id)))
        expectEffect(world, open.device, 'handOver', () => roleAt(open) !== 'owner');
      return undefined;
    },
  ),

  /** Somebody proposes to continue without the owner, rather where there is none. Those who are online follow. */
  takeOver: inGroup(
    2,
    (picker) => {
      const hasNoOwner = ({ group }: Open): boolean => !group.people.some(({ role }) => role === 'owner');
      return (
        picker.inGroup(() => ({}), hasNoOwner) ??
        picker.inGroup(
          () => ({}),
          (open) => roleAt(open) !== 'owner',
        )
      );
    },
    async (world, open) => {
      const [{ roles }, { device, group, groupModel, hasRoles }] = [world.model, open];
      if (!hasRoles) return false;
      roles.contest(groupModel, device);
      const outcome = await world.try(device, () => group.takeOver());
      // A device that was removed may be in by a sibling's claim alone, from which it signs no succession.
      if (!world.model.wasCut(device, groupModel)) expectRight(world, open, 'take over', outcome, true);
      if (outcome.is !== 'done') return undefined;
      expectEffect(world, device, 'takeOver', () => roleAt(open) === 'owner');
      await world.pass(3_000);
      for (const other of world.opens)
        if (other.groupModel === groupModel && other.device.node !== undefined) await follow(world, other);
      return undefined;
    },
  ),

  /** Somebody who was away accepts a proposal. */
  follow: inGroup(
    4,
    (picker) =>
      picker.inGroup(
        () => ({}),
        ({ group }) => group.proposals.length > 0,
      ),
    follow,
  ),
};
