/** The checkers of what only groups of protocol v3 promise. */
import type { Checker } from './checkers.ts';
import type { Open } from './device.ts';
import { about, at, differences, labelsOf, membersByGroup, messagesIn, untoldIn } from './views.ts';
import type { World } from './world.ts';

const membersOf = ({ opens }: World): readonly Open[] => opens.filter(({ isMember, hasRoles }) => isMember && hasRoles);

export const ROLE_CHECKERS = {
  'upgrade-spreads': {
    promise: 'All members follow an upgrade, and none goes to v3 without one',
    *settled(world) {
      const { model, opens } = world;
      for (const members of membersByGroup(world))
        yield* differences(members, ({ group }) => `protocol v${group.protocolVersion}`);
      for (const open of opens.filter(({ isMember }) => isMember)) {
        const { groupModel, hasRoles } = open;
        const canSpread = groupModel.splitEpoch < model.epoch && !groupModel.isAbandoned;
        if (!hasRoles && canSpread && groupModel.upgrades.some((act) => model.stands(act)))
          yield `${at(open)} was upgraded, and has protocol v2`;
        if (hasRoles && world.protocol === 2 && groupModel.upgrades.length === 0)
          yield `${at(open)} was never upgraded`;
      }
    },
  },
  'same-roles': {
    promise: 'Members who follow one owner see the same roles',
    *settled(world) {
      const rolesAt = ({ group }: Open): string =>
        `${group.people.map(({ devices, role }) => `${labelsOf(world, devices)}: ${role}`).sort()}; ${group.inviters}`;
      for (const members of world.hasRoles ? membersByGroup(world) : []) yield* differences(members, rolesAt);
    },
  },
  'roles-hold': {
    promise: 'A change of a role, of the owner or of `inviters` has exactly its effect, until the next one',
    *settled(world) {
      const { roles } = world.model;
      for (const open of membersOf(world)) {
        const { groupModel, device, group } = open;
        const [role, shown] = [roles.roleOf(groupModel, device.person), group.people.find(({ me }) => me)!.role];
        if ((role ?? shown) !== shown) yield `${at(open)} has the role ${shown}, and not ${role}`;
        if ((roles.invitersOf(groupModel) ?? group.inviters) !== group.inviters)
          yield `${at(open)} says that the inviters are the ${group.inviters}`;
      }
    },
  },
  'rights-hold': {
    promise: 'Each role can do what it may and nothing else, also after the founder has left. Leaving always works',
  },
  'readers-write-nothing': {
    promise: 'Messages, edits and app calls of a reader show nowhere, also if the reader had not heard of that role',
    *always({ model }) {
      for (const { said } of model.reads)
        if (said.isByReader && said.kind !== 'status' && said.kind !== 'item' && said.outcome === 'done')
          yield `${about(said)} was sent by a reader`;
    },
    *settled(world) {
      const { model } = world;
      for (const open of membersOf(world)) {
        const tokens = [...open.group.history.map(({ data }) => data.text), ...(open.running?.list() ?? [])];
        for (const said of [...messagesIn(open, model), ...tokens.flatMap((token) => model.said.get(token) ?? [])])
          if (said.groupModel === open.groupModel && model.roles.isVoid(said))
            yield `${at(open)} shows ${about(said)}, who was a reader by then`;
      }
    },
  },
  'removed-lack-key': {
    promise: 'The disk of a device that was removed or has left lacks a part of the current group key',
    *settled(world) {
      const { model, devices } = world;
      const untold = untoldIn(world);
      for (const open of membersOf(world).filter((one) => !one.groupModel.isAbandoned && !untold.includes(one)))
        for (const bar of open.groupModel.bars)
          for (const device of devices.filter((one) => model.keepsOut(bar, one) && bar.listed.includes(one)))
            if (open.secrets.every((secret) => device.disk.has(secret)))
              yield `${device.label} has the key of ${at(open)}, despite the ${bar.kind} by ${bar.by.label}`;
    },
  },
} as const satisfies Record<string, Checker>;
