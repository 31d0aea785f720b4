/** Steps that end all faults, and wait for what is promised to come true in the end. */
import { hasHandlers, type AppKind } from '../apps.ts';
import { formOf } from '../forms.ts';
import { check } from '../checkers.ts';
import type { Device, Open } from '../device.ts';
import type { GroupModel, Said } from '../model.ts';
import { about, at, membersByGroup, messagesIn, showsAll } from '../views.ts';
import { MINUTE, SECOND, type World } from '../world.ts';
import { load, send } from './messages.ts';
import { kind } from './step.ts';

/** How often everybody may have to visit the keeper. A new key takes one turn to ask for it, and one to get it. */
const ROUNDS = 5;
/** Members replace a key that nobody has within twenty minutes. */
const LONG_MS = 21 * MINUTE;

export function mendAll(world: World, isApart: boolean): void {
  for (const device of world.devices) {
    Object.assign(device.disk, { isFull: false, crash: undefined });
    device.island = 0;
    device.closed.clear();
  }
  world.isApart = isApart;
  world.rewire();
}

/** Everybody is online. @param number if given, each member then writes the messages from this one on */
async function settle(world: World, number: number | undefined): Promise<void> {
  const { model } = world;
  mendAll(world, false);
  for (const device of world.devices) await world.wake(device);
  await converge(world);
  if (model.violation !== undefined) return;
  model.endEpoch();
  if (number === undefined) return;
  model.step += 1;
  const members = world.opens.filter(({ isMember }) => isMember);
  for (const [i, open] of members.entries()) if (open.device.node !== undefined) await send(world, open, number + i);
  await converge(world, 1);
}

/** Members who cannot meet need not hear of each other's changes. Nor do those who are out under each other's owner. */
function noteSplits(world: World): void {
  const [{ roles }, members] = [world.model, world.opens.filter(({ isMember, hasRoles }) => isMember && hasRoles)];
  for (const open of members) {
    const { groupModel, reign, listed, device, group } = open;
    const isEstranged = (other: Open): boolean =>
      other.groupModel === groupModel &&
      other.reign !== reign &&
      ((!listed.includes(other.device) && !other.listed.includes(device)) ||
        roles.maySplitSilently(open) ||
        roles.hasRemovedOwnerOf(open, other));
    if (!roles.isContested(groupModel) && (group.proposals.length > 0 || members.some(isEstranged)))
      roles.contest(groupModel);
  }
  const groupModels = [...membersByGroup(world)].map(([first]) => first!.groupModel);
  for (const [i, groupModel] of groupModels.entries())
    if (groupModels.indexOf(groupModel) < i) groupModel.splitEpoch = world.model.epoch;
}

async function converge(world: World, firstSeconds: number = 8): Promise<void> {
  const { model } = world;
  for (const seconds of [firstSeconds, 5, 15, 40, 0, 30, 0, 30, 0, 90]) {
    await (seconds === 0 ? world.jump(LONG_MS) : world.pass(seconds * SECOND));
    model.checkNow();
    noteSplits(world);
    if (model.violation !== undefined || check(world, 'settled') === undefined) return;
  }
  model.violation = check(world, 'settled');
}

/** What a member saw at the end of its turn. */
interface Turn {
  readonly where: string;
  readonly device: Device;
  readonly groupModel: GroupModel;
  readonly listed: readonly Device[];
  readonly keepers: readonly string[];
  /** `undefined` if the device does not show all. */
  readonly messages: readonly Said[] | undefined;
}

function turnOf(world: World, open: Open): Turn {
  const { device, groupModel, listed, group } = open;
  const keepers = group.keepers.flatMap(({ id, hasAll }) => (hasAll && !world.find(id)!.wasFull ? id : []));
  const messages = showsAll(open) ? messagesIn(open, world.model) : undefined;
  return { where: at(open), device, groupModel, listed, keepers, messages };
}

/** A message that is missing, though its author and the reader were both told that the same keeper has all. */
function missingAfter({ model }: World, turns: readonly Turn[], sent: readonly Said[]): string | undefined {
  for (const said of sent.filter((one) => model.stands(one))) {
    const author = turns.find(({ device, groupModel }) => device === said.by && groupModel === said.groupModel);
    for (const { where, device, groupModel, listed, keepers, messages } of turns) {
      if (groupModel !== said.groupModel || messages?.includes(said) !== false) continue;
      const isIn =
        model.stands({ ...model.act(device, groupModel), outcome: 'done' }) &&
        !model.wasCut(device, groupModel, model.epoch);
      const areMembers = isIn && listed.includes(said.by) && author?.listed.includes(device);
      if (areMembers && keepers.some((id) => author!.keepers.includes(id))) return `${where} lacks ${about(said)}`;
    }
  }
  return undefined;
}

/** Members visit the keepers one after the other, and each writes once. @param number of the first message */
async function takeTurns(world: World, number: number): Promise<void> {
  const { model, isApart } = world;
  mendAll(world, true);
  for (const device of world.devices) await (device.traits.isKeeper === true ? world.wake(device) : world.stop(device));
  const sent: Said[] = [];
  let missing: string | undefined;
  for (let round = 0; round < ROUNDS && (round < 2 || missing !== undefined); round += 1) {
    const turns: Turn[] = [];
    for (const device of world.users) {
      if (!(await world.wake(device))) continue;
      await world.pass((round < 2 ? 2 : 12) * SECOND);
      if (round > 2) await world.jump(LONG_MS);
      for (const open of [...device.open.values()].filter(({ isMember }) => isMember)) {
        const photo = messagesIn(open, model).findLast((said) => said.photo !== undefined);
        if (round === 0) sent.push(await send(world, open, number + sent.length));
        else if (round === 1 && photo !== undefined) await load(world, open, photo, 'blob');
      }
      await world.pass((round < 2 ? 2 : 12) * SECOND);
      for (const open of device.open.values()) if (open.isMember) turns.push(turnOf(world, open));
      model.checkNow();
      await world.stop(device);
    }
    missing = missingAfter(world, turns, sent);
  }
  if (missing !== undefined) model.broke('keepers-deliver', `${missing} after ${ROUNDS} visits of each`);
  world.isApart = isApart;
}

/** Room for the numbers of the messages of one such step. */
const NUMBERS = 100;

export const SETTLING = {
  settle: kind({
    weight: 1,
    draw: (picker): { n?: number } => (picker.oneIn(3) ? { n: NUMBERS * (10 + picker.number()) } : {}),
    run: (world, { n }) => settle(world, n),
  }),

  takeTurns: kind({
    weight: 0.4,
    draw: (picker) =>
      picker.world.devices.some(({ traits }) => traits.isKeeper) ? { n: NUMBERS * (10 + picker.number()) } : undefined,
    run: (world, { n }) => takeTurns(world, n),
  }),

  runTips: kind({
    weight: 0,
    draw: (picker): { as: AppKind } => ({
      as: formOf(picker.world.seed)
        ? 'object'
        : picker.pick(hasHandlers(picker.world.seed) ? ['agent'] : ['agent', 'object']),
    }),
    run: async (world, { as }) => void (world.app = as),
  }),
};
