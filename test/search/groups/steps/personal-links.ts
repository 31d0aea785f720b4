/** Steps that make, open and revoke personal links. */
import { parseInvite } from '../../../../src/pals/invite-link.ts';
import type { Open } from '../device.ts';
import type { Data } from '../model.ts';
import { endOf, hasNewOwners, linksOf, type PersonalLink } from '../personal-links.ts';
import { about, at, messagesIn, showsAll } from '../views.ts';
import type { World } from '../world.ts';
import { expectEffect, inGroup, kind } from './step.ts';

const PEOPLE = ['Pat', 'Quin', 'Rae'];
/** The devices of users that can still start. Most storages are lost sooner or later. */
const MAX_USERS = 6;

export const labelFor = ({ devices }: World, person: string): string =>
  `${person}${devices.filter((one) => one.person === person).length + 1}`;

/** Whether nothing that the model knows of can keep the link from working. */
function mustOpen({ seed, model, opens, namedKeepers: [keeper] }: World, { key, made }: PersonalLink): boolean {
  const { groupModel } = made;
  const isReachable = keeper!.node !== undefined && keeper!.island >= 0 && !keeper!.isAiling && !keeper!.wasFull;
  // A rotation whose author stops before its boxes are posted leaves the link behind until a member visits.
  const isQuiet = model.removalsIn(groupModel).every(({ epoch }) => epoch < model.epoch);
  const isWhole = ![...model.lineOf(key, groupModel)].some((one) => model.wasCut(one, groupModel));
  // The model does not say who is in after a takeover, so the members do.
  const members = opens.filter((open) => open.groupModel === groupModel && open.isMember);
  const isGood = hasNewOwners(seed)
    ? members.length > 0 && members.every(({ listed }) => listed.includes(key))
    : isWhole && groupModel.contestedEpochs.size === 0;
  return isReachable && isQuiet && isGood && !model.wasCut(keeper!);
}

function expectHistory({ model, opens }: World, open: Open): void {
  const has = messagesIn(open, model);
  const others = opens.filter((one) => one.groupModel === open.groupModel && one.isMember && showsAll(one));
  for (const said of others.flatMap((one) => messagesIn(one, model)))
    if (said.keptAt.size > 0 && said.epoch < model.epoch && !said.takenBack && !model.wasCut(said.by))
      if (!has.includes(said)) model.broke('links-open', `${at(open)} has opened a link, and lacks ${about(said)}`);
}

export const PERSONAL_LINKS = {
  /** Makes a link for a new person, or else for the user. */
  inviteFor: inGroup(
    3,
    (picker) =>
      picker.inGroup((): { link: number; person?: string } | undefined => {
        const person = picker.oneIn(4) ? undefined : PEOPLE.find((one) => !picker.world.find(`${one}1`));
        return linksOf(picker.world).size < 5 ? { link: picker.number(), ...(person && { person }) } : undefined;
      }),
    async (world, { device, group, groupModel }, { link, person }) => {
      const [made, whom] = [world.model.act(device, groupModel), person ?? group.people.find(({ me }) => me)];
      if (whom === undefined || world.find(`${person}1`) !== undefined) return false;
      const outcome = await world.try(device, () => group.invite({ for: whom }));
      if (outcome.is !== 'done') return undefined;
      const { inviter: id } = parseInvite(outcome.value, 0);
      const key = Object.assign(world.add(labelFor(world, person ?? device.person)), { id, isGone: true });
      made.outcome = 'done';
      if (person === undefined) key.parent = device;
      else groupModel.admissions.push({ ...made, by: key, inviter: device });
      linksOf(world).set(link, { text: outcome.value, key, made, openers: new Map() });
      return undefined;
    },
  ),

  /** Opens a link in an empty storage, whether or not it has ended. */
  openLink: kind({
    weight: 6,
    draw(picker) {
      const link = picker.pick([...linksOf(picker.world).keys()]);
      return link === undefined || picker.world.users.length >= MAX_USERS ? undefined : { link };
    },
    async run(world, { link: number }) {
      const [{ model }, link] = [world, linksOf(world).get(number)];
      if (link === undefined) return false;
      const device = Object.assign(world.add(labelFor(world, link.key.person)), { parent: link.key });
      link.openers.set(device, model.epoch);
      if (!(await world.wake(device))) return undefined;
      const isOwed = mustOpen(world, link);
      const outcome = await world.try(device, () => device.node!.accept<Data>(link.text));
      if (outcome.is === 'done') {
        const open = device.hold(outcome.value);
        if (!open.group.people.some(({ me, devices }) => me && devices.includes(link.key.id)) && isOwed)
          model.broke('links-open', `${device.label} is not the person of its link`);
        return isOwed ? expectHistory(world, open) : undefined;
      }
      if (isOwed) model.broke('links-open', `${device.label} cannot open a link that is good: ${outcome.code}`);
      if (endOf(world, link, model.epoch) && outcome.is === 'refused' && outcome.code !== 'HEARSAY_INVITE_USED')
        model.broke('clear-errors', `${device.label} gets ${outcome.code} for a link that has ended`);
      if (device.node!.groups.length > 0) model.broke('calls-take-effect', `${device.label} failed, and has a group`);
      await world.stop(device);
      device.isGone = true;
      return undefined;
    },
  }),

  revokeLink: inGroup(
    1.5,
    (picker) =>
      picker.inGroup(({ listed }) => {
        const [link] = picker.pick([...linksOf(picker.world)].filter(([, { key }]) => listed.includes(key))) ?? [];
        return link === undefined ? undefined : { link, byPerson: picker.oneIn(2) };
      }),
    async (world, open, { link: number, byPerson }) => {
      const [{ model }, { device, group, groupModel }, link] = [world, open, linksOf(world).get(number)];
      const person = group.people.find(({ devices }) => devices.includes(link?.key.id as never));
      if (link === undefined || person === undefined) return false;
      const act = model.act(device, groupModel);
      act.outcome = (await world.try(device, () => group.uninvite(byPerson ? { for: person } : link.text))).is;
      if (act.outcome === 'refused') return undefined;
      if (act.outcome === 'done') expectEffect(world, device, 'uninvite', () => !open.listed.includes(link.key));
      model.cut(link.key.person, groupModel, device);
      model.bar(act, 'remove', link.key, [link.key]);
      return undefined;
    },
  ),
};
