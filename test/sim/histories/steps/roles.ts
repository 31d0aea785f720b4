/** Steps that change roles and the owner. Only histories whose groups have protocol v3 draw them. */
import type { Device, Open } from '../device.ts';
import type { World } from '../world.ts';
import { expectEffect, inGroup } from './step.ts';
import type { Dice } from './step.ts';

/** Blocks of this many seeds create their groups under protocol v2 and v3 in turn. */
const BLOCK = 100_000;
export const FIRST_V3_SEED = BLOCK + 1;
export const hasRoles = (seed: number): boolean => Math.floor((seed - 1) / BLOCK) % 2 === 1;

const personOf = ({ group }: Open, device: Device | undefined) =>
  group.people.find(({ devices }) => devices.includes(device?.id as never));
const roleAt = ({ group }: Open) => group.people.find(({ me }) => me)?.role;

/** Mostly a group in which the device has one of these roles, and another person in it. */
function withRole<More>(dice: Dice, roles: readonly string[], more: () => More) {
  const isAny = dice.oneIn(6);
  return dice.inGroup(
    ({ listed, device }) => {
      const whom = dice.pick(listed.filter(({ person }) => person !== device.person));
      return whom && { whom: whom.label, ...more() };
    },
    (open) => isAny || roles.includes(roleAt(open) ?? ''),
  );
}

/** @returns whether the call resolved */
async function change(world: World, { device, room }: Open, call: () => Promise<void>): Promise<boolean> {
  const { is } = await world.try(device, call);
  if (is !== 'refused') world.model.changeRoles(room, device);
  return is === 'done';
}

/** The option with which an owner leaves. Every other one names a successor. */
export function successorAt(world: World, open: Open) {
  if (roleAt(open) !== 'owner') return {};
  const isLast = open.group.people.some(({ me, devices }) => me && devices.length === 1);
  const next = isLast && world.model.step % 2 === 0 ? open.group.people.find(({ me }) => !me) : undefined;
  if (next !== undefined) world.model.changeRoles(open.room, open.device);
  return { successor: next?.id ?? null };
}

export const ROLES = {
  setRole: inGroup(
    6,
    (dice) =>
      withRole(dice, ['owner', 'admin'], () => ({ role: dice.pick(['admin', 'admin', 'member', 'reader'] as const) })),
    async (world, open, { whom, role }) => {
      const target = world.find(whom);
      const person = personOf(open, target);
      if (person === undefined) return false;
      if (await change(world, open, () => open.group.setRole(person.id, role)))
        expectEffect(world, open.device, 'setRole', () => (personOf(open, target)?.role ?? role) === role);
      return undefined;
    },
  ),

  setInviters: inGroup(
    1,
    (dice) => withRole(dice, ['owner'], () => ({ inviters: dice.pick(['admins', 'admins', 'members'] as const) })),
    async (world, open, { inviters }) => {
      if (await change(world, open, () => open.group.setInviters(inviters)))
        expectEffect(world, open.device, 'setInviters', () => open.group.inviters === inviters);
    },
  ),

  handOver: inGroup(
    2,
    (dice) => withRole(dice, ['owner'], () => ({})),
    async (world, open, { whom }) => {
      const person = personOf(open, world.find(whom));
      if (person === undefined) return false;
      if (await change(world, open, () => open.group.handOver(person.id)))
        expectEffect(world, open.device, 'handOver', () => roleAt(open) !== 'owner');
      return undefined;
    },
  ),

  /** Somebody proposes to continue without the owner, and those who are online follow. */
  takeOver: inGroup(
    1,
    (dice) => withRole(dice, ['admin', 'member', 'reader'], () => ({})),
    async (world, open) => {
      open.room.isContested = true;
      if (!(await change(world, open, () => open.group.takeOver()))) return;
      expectEffect(world, open.device, 'takeOver', () => roleAt(open) === 'owner');
      await world.pass(3_000);
      for (const other of world.opens.filter(({ room }) => room === open.room)) {
        const [proposal] = other.device.node === undefined ? [] : other.group.proposals;
        if (proposal !== undefined) await change(world, other, () => other.group.follow(proposal.person));
      }
    },
  ),
};
