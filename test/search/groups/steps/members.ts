/** Steps that change who is in a group. */
import type { AcceptOptions } from '../../../../src/extensions/groups/group-manager.ts';
import { noteCut } from '../confirmed-changes.ts';
import type { Device, Open } from '../device.ts';
import type { Act, Admission, Data, Invitation, GroupModel } from '../model.ts';
import type { Outcome, World } from '../world.ts';
import { drawSuccessor, expectRight, isOfficer, personOf, roleAt } from './roles.ts';
import { expectEffect, insisting, inGroup, kind, onDevice, revokeIn, running, type Picker } from './step.ts';

const anywhere = (picker: Picker) => picker.inGroup(() => ({}));

/**
 * In one history of seven, links are for any member. That draws no random number, so all other histories stay as they
 * are.
 */
const linkKind = ({ world }: Picker): { anyMember?: true } => (world.seed % 7 === 4 ? { anyMember: true } : {});

/** A link that any member can honour: the epoch in which it was taken back, and those in which it was used. */
interface SharedLink {
  endedEpoch: number;
  readonly uses: { readonly device: Device; readonly epoch: number }[];
}

const sharedLinks = new WeakMap<Invitation, SharedLink>();
/** Admissions that their inviter need not have seen. */
const byAnyMember = new WeakSet<Admission>();

export async function invite(world: World, open: Open, options: NonNullable<Parameters<Open['group']['invite']>[0]>) {
  const { device: by, name, groupModel, group } = open;
  const made = await world.try(by, () => group.invite(options));
  const [role, inviters] = [
    world.model.roles.settledRoleOf(open, by.person),
    world.model.roles.settledInvitersOf(groupModel),
  ];
  if (role !== undefined && inviters !== undefined)
    expectRight(
      world,
      open,
      'invite',
      made,
      options.device === true || isOfficer(role) || (role === 'member' && inviters === 'members'),
    );
  if (made.is !== 'done') return undefined;
  const { people: places = 1 } = options;
  // A removal or a demotion may have arrived during the call.
  const mayHaveEnded = !world.model.stands({ ...world.model.act(by, groupModel), outcome: 'done' });
  expectEffect(world, by, 'invite', () => [places, mayHaveEnded && 0].includes(group.placesLeft(made.value)));
  const invitation = { link: made.value, by, name, groupModel, places, users: new Set<Device>(), isTakenBack: false };
  if (options.anyMember === true) sharedLinks.set(invitation, { endedEpoch: Infinity, uses: [] });
  return invitation;
}

/** The device that a newcomer is sure to reach. For a link of any member, it is rather not the inviter. */
function hostOf({ opens }: World, device: Device, invitation: Invitation): Device {
  const isHost = (one: Open): boolean =>
    one.groupModel === invitation.groupModel && one.isMember && one.device !== device && one.device !== invitation.by;
  return (sharedLinks.has(invitation) ? opens.find(isHost)?.device : undefined) ?? invitation.by;
}

/** An admission may not last if the inviter has not heard of it, or if somebody else used the same invite meanwhile. */
function doubtSharedUse({ model }: World, admission: Admission, invitation: Invitation): void {
  const [{ by, groupModel }, { by: device }, link] = [invitation, admission, sharedLinks.get(invitation)];
  if (link === undefined) return;
  byAnyMember.add(admission);
  const rivals = link.uses.filter((use) => use.epoch === model.epoch && use.device !== device);
  const isHeard = [...by.open.values()].some((open) => open.groupModel === groupModel && open.listed.includes(device));
  link.uses.push({ device, epoch: model.epoch });
  for (const rival of rivals) model.cut(rival.device.person, groupModel);
  if (rivals.length > 0 || !isHeard || invitation.isTakenBack) model.cut(device.person, groupModel);
}

/** A device whose group is closed may be out without having shown it, and then joins anew. */
function doubtMembership({ model }: World, device: Device, groupModel: GroupModel): void {
  const memory = model.memoriesOf(device).get(groupModel);
  const isShown = [...device.open.values()].some((open) => open.groupModel === groupModel && open.isMember);
  if (memory !== undefined && !isShown && model.wasCut(device, groupModel)) memory.memberSince = Infinity;
}

/** Every third device keeps its notes to itself. */
const brings = ({ index }: Device, as: string | undefined): boolean => as !== undefined && index % 3 !== 2;

/** @param before runs once the model expects the admission, and resolves with `false` if the newcomer gave up */
export async function accept(
  world: World,
  device: Device,
  invitation: Invitation,
  as: string | undefined,
  before?: (options: AcceptOptions<Data>) => Promise<boolean>,
): Promise<void> {
  const { model } = world;
  const { link, by: inviter, users } = invitation;
  // The inviter's group of that name may have taken the grant of the one that the link was made in.
  const shared = sharedLinks.get(invitation);
  const groupModel =
    (shared === undefined ? inviter.open.get(invitation.name)?.groupModel : undefined) ?? invitation.groupModel;
  const groupModels = new Set([groupModel, invitation.groupModel]);
  const admissions: Admission[] = [...groupModels].map((one) => ({ ...model.act(device, one), inviter }));
  for (const admission of admissions) admission.groupModel.admissions.push(admission);
  const { groups, me } = device.node!;
  const bring = brings(device, as);
  if (bring && [...groups, ...me.hidden].includes(as!))
    for (const one of groupModels) one.brought.add(`${device.person}/${as}`);
  const wasKnown = users.has(device) || model.memoriesOf(device).has(groupModel) || device.parent !== undefined;
  world.devices
    .filter(({ person }) => person === device.person)
    .forEach((one) => doubtMembership(world, one, groupModel));
  const options = { ...device.groupOptions, ...(as !== undefined && { as, bring }) };
  if (before !== undefined && !(await before(options))) return refuse(admissions);
  const outcome = await world.meet(device, hostOf(world, device, invitation), () =>
    world.try(device, () => device.node!.accept<Data>(link, options)),
  );
  doubtSharedUse(world, admissions[0]!, invitation);
  if (isDead(outcome)) refuse(admissions);
  if (outcome.is !== 'done' || device.node === undefined) return;
  const open = device.hold(outcome.value);
  open.listed.filter(({ person }) => person === device.person).forEach((one) => open.groupModel.leavers.delete(one));
  // The same link opens the group again, and lets nobody in.
  if (!users.has(device) && open.groupModel === groupModel && !wasKnown) admissions[0]!.outcome = 'done';
  if (!wasKnown) consumeUse(world, device, invitation);
}

const isDead = (outcome: Outcome<unknown>): boolean =>
  outcome.is === 'refused' && /INVITE_(USED|EXPIRED)/.test(outcome.code);

function refuse(admissions: readonly Admission[]): void {
  for (const admission of admissions) admission.outcome = 'refused';
}

function consumeUse({ model, devices }: World, device: Device, invitation: Invitation): void {
  const { by, groupModel, users, places, isTakenBack } = invitation;
  const hasOtherWay = model.wasPutBack(by) || devices.some(({ parent }) => parent === device);
  const link = sharedLinks.get(invitation);
  // Every member has heard of what happened in an earlier epoch. A use that was in doubt may have been returned.
  const isSure = (user: Device): boolean =>
    !model.wasCut(user, groupModel) && !link?.uses.some((use) => use.device === user && use.epoch === model.epoch);
  const hasEnded =
    link === undefined
      ? isTakenBack || users.size >= places
      : link.endedEpoch < model.epoch || [...users].filter(isSure).length >= places;
  if (hasEnded && !hasOtherWay)
    model.broke('links-are-limited', `${device.label} got in by a link of ${by.label} that had ended`);
  users.add(device);
}

/** Whether removing these devices ends every grant that their person was given, for all that the remover can know. */
function coversAll({ model }: World, open: Open, person: string, devices: readonly Device[]): boolean {
  const admissions = open.groupModel.admissionsOf(person);
  const isSeen = (admission: Admission): boolean => {
    const { by, epoch, inviter } = admission;
    const isOld = epoch < model.epoch && model.memoryOf(open).memberSince < model.epochBegan;
    if (!devices.includes(by)) return isOld && !open.listed.includes(by);
    return isOld || (inviter === open.device && !byAnyMember.has(admission)) || admissions.length === 1;
  };
  return person === open.groupModel.founder ? open.hasRoles && admissions.length === 0 : admissions.every(isSeen);
}

/** Whether only the founder has let somebody in, and is out. */
function isOrphan({ groupModel, listed, isMember }: Open, { person }: Device): boolean {
  const isByFounder = groupModel.admissionsOf(person).every(({ inviter }) => inviter.person === groupModel.founder);
  return isMember && isByFounder && !listed.some((one) => one.person === groupModel.founder);
}

/** Takes the settled roles of the remover and of the target, from before the call. */
function expectRightToRemove(
  world: World,
  open: Open,
  target: Device,
  [ours, theirs]: readonly ReturnType<typeof roleAt>[],
  outcome: Outcome<void>,
): void {
  // Members and readers remove those whom they let in, of which the model knows too little.
  if (ours !== undefined && theirs !== undefined && (isOfficer(ours) || isOfficer(theirs)))
    expectRight(world, open, `remove ${target.label}`, outcome, ours === 'owner' || !isOfficer(theirs));
  if (outcome.is === 'refused' && world.strict.has('founder-gone') && !open.hasRoles && isOrphan(open, target))
    world.model.broke('calls-take-effect', `nobody can remove ${target.label}, since the founder has left`);
}

export const MEMBERS = {
  /** Opens a group: a new one, one that is closed, or one that is hidden. */
  open: onDevice(
    3,
    (picker) =>
      picker.onDevice(({ closed, node }) => ({
        group: picker.pick([...closed, ...node!.me.hidden]) ?? picker.groupName(),
      })),
    async (world, device, { group }) => {
      if (device.node!.me.hidden.includes(group)) device.unhidden.add(group);
      const opened = await world.try(device, () => device.node!.group<Data>(group, device.groupOptions));
      if (opened.is === 'done' && device.node !== undefined) device.hold(opened.value);
    },
  ),

  close: inGroup(
    1.5,
    (picker) => picker.inGroup(() => ({ opensAgain: picker.oneIn(2) })),
    async (world, { device, group, name }, { opensAgain }) => {
      if (!opensAgain) device.closed.add(name);
      await world.try(device, () => group.close());
    },
  ),

  /** Makes a link, which somebody uses at once. */
  join: inGroup(
    5,
    (picker) =>
      picker.inGroup((open) => {
        const isAny = picker.oneIn(4);
        const isNew = ({ person }: Device) => isAny || !open.listed.some((one) => one.person === person);
        const who = picker.user((one) => one !== open.device && isNew(one));
        const as = who && picker.oneIn(2) && { as: picker.oneIn(4) ? picker.groupName() : open.name };
        return who && { who: who.label, ...as, ...linkKind(picker) };
      }),
    async (world, open, { who, as, anyMember }) => {
      const device = running(world, who);
      if (device === undefined) return false;
      const invitation = await invite(
        world,
        open,
        device.person === open.device.person ? { device: true } : { anyMember },
      );
      if (invitation !== undefined && device.node !== undefined) await accept(world, device, invitation, as);
      return undefined;
    },
  ),

  invite: inGroup(
    1,
    (picker) =>
      picker.inGroup(() => ({ link: picker.number(), people: picker.pick([1, 1, 2, 3]), ...linkKind(picker) })),
    async (world, open, { link, people, anyMember }) => {
      const invitation = await invite(world, open, { people, anyMember });
      if (invitation !== undefined) world.invitations.set(link, invitation);
    },
  ),

  accept: kind({
    weight: 2,
    draw(picker) {
      const [link, invitation] = picker.pick([...picker.world.invitations]) ?? [];
      const who = invitation && picker.user(({ person }) => person !== invitation.by.person);
      return who && { by: who.label, link: link!, ...(picker.oneIn(2) && { as: picker.groupName() }) };
    },
    async run(world, { by, link, as }) {
      const [device, invitation] = [running(world, by), world.invitations.get(link)];
      return device !== undefined && invitation !== undefined && accept(world, device, invitation, as);
    },
  }),

  uninvite: inGroup(0.5, anywhere, async (world, { device, group, name, groupModel }) => {
    if ((await world.try(device, () => group.uninvite())).is !== 'done') return;
    for (const one of world.invitations.values()) {
      if (one.by !== device || one.name !== name || one.groupModel !== groupModel) continue;
      one.isTakenBack = true;
      const link = sharedLinks.get(one);
      if (link !== undefined) link.endedEpoch = Math.min(link.endedEpoch, world.model.epoch);
    }
  }),

  remove: inGroup(
    4,
    (picker) =>
      picker.inGroup((open): { whom: string; force: boolean; revoke?: true } | undefined => {
        const { listed, device, groupModel } = open;
        const isAny = picker.oneIn(4) || isOfficer(roleAt(open));
        const isOurs = ({ person }: Device) =>
          groupModel.admissionsOf(person).some(({ inviter }) => inviter.person === device.person);
        const whom = picker.pick(listed.filter((one) => one !== device && (isAny || isOurs(one))));
        return whom && { whom: whom.label, force: !picker.oneIn(4), ...revokeIn(picker) };
      }),
    async (world, open, { whom, force, revoke }) => {
      const [{ model }, { device, group, groupModel }, target] = [world, open, world.find(whom)];
      const person = group.people.find(({ devices }) => devices.includes(target?.id as never));
      if (target === undefined || person === undefined) return false;
      const devices = person.me ? [target] : open.listed.filter(({ id }) => person.devices.includes(id));
      const isWhole = target.person !== device.person && coversAll(world, open, target.person, devices);
      const [ours, theirs] = [device, target].map((one) => model.roles.settledRoleOf(open, one.person));
      const act: Act = { ...model.act(device, groupModel), isByOfficer: isOfficer(ours) };
      if (revoke) groupModel.revoked.add(target.person);
      let isExcused = revoke === true;
      const events = open.handle.events$.subscribe(({ name, keepers }) => {
        if (name === 'unheard' && keepers !== undefined) isExcused = true;
      });
      const outcome = await world.try(device, () => group.remove(person.me ? target.id : person.id, { force, revoke }));
      events.unsubscribe();
      if (outcome.is === 'done') noteCut(world, devices, isExcused);
      expectRightToRemove(world, open, target, person.me ? [] : [ours, theirs], outcome);
      if (outcome.is === 'refused' || (outcome.is === 'unknown' && outcome.code === 'HEARSAY_UNREACHABLE'))
        return undefined;
      act.outcome = outcome.is;
      model.cut(target.person, groupModel, device);
      for (const one of devices) groupModel.leavers.add(one);
      if (isWhole) model.bar(act, 'remove', target.person, devices);
      else if (person.me && groupModel.admissionsOf(target.person).length <= 1)
        model.bar(act, 'remove', target, devices);
      return undefined;
    },
  ),

  leave: inGroup(
    1.5,
    (picker) =>
      picker.inGroup((open): { everywhere?: true; successor?: string } => ({
        ...(picker.oneIn(3) && { everywhere: true }),
        ...drawSuccessor(picker, open),
      })),
    async (world, open, { successor: label = '', ...options }) => {
      const [{ model }, { device, group, groupModel, name, isMember }] = [world, open];
      const act = model.act(device, groupModel);
      const ours = open.listed.filter(({ id }) => group.people.some(({ me, devices }) => me && devices.includes(id)));
      const isOnly = !world.devices.some((other) => other !== device && other.person === device.person);
      const places = groupModel.admissionsOf(device.person);
      const isPlain = places.filter(({ epoch }) => epoch === model.epoch).length <= 1;
      const isWhole =
        isOnly || (options.everywhere === true && places.length + Number(groupModel.founder === device.person) === 1);
      for (const one of options.everywhere ? ours : [device]) groupModel.leavers.add(one);
      if (isMember && open.listed.every((one) => groupModel.leavers.has(one))) groupModel.lastLeaves.push(act);
      // A device that is out, or has just been admitted again, cannot remove its siblings.
      const mayBeRefused = options.everywhere === true && (!isMember || model.wasCut(device, groupModel));
      model.cut(device.person, groupModel, device);
      groupModel.leftAt.set(device, model.step);
      const [successor, { hasRoles }] = [personOf(open, world.find(label)), open];
      const outcome = await world.try(device, () =>
        insisting((force) =>
          group.leave({
            force,
            everywhere: options.everywhere === true,
            ...(successor && { successor: successor.id }),
          }),
        ),
      );
      act.outcome = outcome.is;
      if (successor !== undefined)
        model.roles.change(act, { roles: { [device.person]: 'admin', [world.find(label)!.person]: 'owner' } });
      else if (hasRoles && outcome.is === 'refused' && !mayBeRefused)
        model.broke('rights-hold', `${device.label} cannot leave "${name}": ${outcome.code}`);
      if (isMember && isPlain) model.bar(act, 'leave', isWhole ? device.person : device, isWhole ? ours : [device]);
      model.memoriesOf(device).delete(groupModel);
      // A group of a sibling may take the name at once.
      if (act.outcome === 'done' && isOnly)
        expectEffect(world, device, 'leave', () => !device.node!.groups.includes(name));
    },
  ),
};
