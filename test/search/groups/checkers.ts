/**
 * One checker for each promise of SECURITY.md and the guides. `always` runs after each step. `settled` has to become
 * true once all devices are online, which happens several times in a history. Checkers without either are asked where
 * the call is made.
 */
import { acceptedStays, REMOVED_WRITE_NOTHING } from './accepted-work.ts';
import type { Device, Open } from './device.ts';
import { DOCUMENTS_CONVERGE } from './documents.ts';
import { ERASED } from './erasure.ts';
import { appsConverge } from './group-apps.ts';
import { statusHolds } from './status-checker.ts';
import type { Act, Bar, Violation } from './model.ts';
import { confirmedStays } from './confirmed-changes.ts';
import { LINK_CHECKERS } from './personal-links.ts';
import { ROLE_CHECKERS } from './role-checkers.ts';
import { about, at, differences, labelsOf, mayStall, membersByGroup, messagesIn, showsAll, untoldIn } from './views.ts';
import type { World } from './world.ts';

/** Yields what is wrong. */
type Check = (world: World) => Iterable<string>;

export interface Checker {
  readonly promise: string;
  readonly always?: Check;
  readonly settled?: Check;
}

const WEEK_MS = 7 * 24 * 3_600_000;
/** The least time for which a node retains a message id: 14 days by its clock, which may jump ahead by 22 hours. */
const SEEN_MS = 2 * WEEK_MS - 22 * 3_600_000;

export const CHECKERS = {
  'only-members-read': {
    promise: 'The plaintext of a group never reaches the app or the disk of a keeper, or of anybody never admitted',
    *always({ model }) {
      for (const { device, said, where } of model.reads)
        if (!model.groupModelsFor(said).some((groupModel) => groupModel.wasOpenTo(device.person)))
          yield `${device.label} has ${about(said)} in ${where}, and was never let into that group`;
    },
  },
  'removed-read-nothing': {
    promise: 'A person or device that was removed or has left reads nothing from members who know of that',
    *always({ model }) {
      for (const { device, said, where } of model.reads) {
        const bar = said.bars.find((one) => model.keepsOut(one, device));
        if (
          bar !== undefined &&
          !said.groupModel.isAbandoned &&
          device !== said.by &&
          model.groupModelsFor(said).length === 1
        )
          yield `${device.label} has ${about(said)} in ${where}, whose author knew of the ${bar.kind} by ${bar.by.label}`;
      }
    },
  },
  'new-key': {
    promise: 'A device that knows of a removal or a leave never again encrypts a message with an earlier key',
    *always({ model, devices }) {
      for (const { said } of model.reads) {
        const isOlder = (bar: Bar): boolean => (said.keySince ?? Infinity) < bar.step;
        const bar = said.bars.find((one) => isOlder(one) && devices.some((device) => model.keepsOut(one, device)));
        if (bar !== undefined && !said.groupModel.isAbandoned)
          yield `${about(said)} has a key from before the ${bar.kind} by ${bar.by.label}, of which its author knew`;
      }
    },
  },
  'removed-stay-out': {
    promise: 'No backup, offline device or old copy brings back a person or device that was removed or has left',
    *always(world) {
      yield* listedThoughOut(world, true);
    },
    *settled(world) {
      yield* listedThoughOut(world, false);
    },
  },
  'left-stays-away': {
    promise: 'A group that a device has left does not come back to it',
    *always({ model, opens }) {
      // A device that is linked anew lists all groups of the other one, also those from which that one is out.
      for (const { device, groupModel, name } of opens.filter(
        (one) => one.isMember || !model.relinked.has(one.device.person),
      ))
        // A backup keeps the group if nobody stayed to hear of the leave, and its device may link the leaver.
        if (
          !(groupModel.isAbandoned && device.parent?.isRestored === true) &&
          groupModel.bars.some((bar) => bar.kind === 'leave' && bar.by === device && model.keepsOut(bar, device))
        )
          yield `${device.label} has left "${name}", and has it again`;
    },
  },
  'private-stays-private': {
    promise:
      'A message moves to another group only with `accept(link, { bring })`, or between private groups of one person',
    *always({ model, opens }) {
      for (const open of opens)
        for (const said of messagesIn(open, model))
          if (said.groupModel !== open.groupModel && !model.groupModelsFor(said).includes(open.groupModel))
            yield `${at(open)} shows ${about(said)}, which was written in another group`;
    },
  },
  genuine: {
    promise: 'Each message in a history was sent, by the person whom it names. A refused one never shows',
    *always(world) {
      for (const { device, said, where } of world.model.reads) {
        if (said.outcome === 'refused') yield `${device.label} has ${about(said)} in ${where}, though it was refused`;
        if (said.kind === 'passing' && ['history', 'its disk'].includes(where))
          yield `${device.label} has ${about(said)} in ${where}, though it was sent with ephemeral: true`;
      }
      for (const open of world.opens)
        for (const { from, data } of open.group.history) {
          const { person } = world.model.said.get(data.text)?.by ?? {};
          if (world.find(from.id)?.person !== person || (from.me && person !== open.device.person))
            yield `${at(open)} says that ${data.text} is by ${world.find(from.id)?.label}, with me: ${from.me}`;
        }
    },
  },
  once: {
    promise: 'A history has each message once',
    *always({ model, opens }) {
      for (const open of opens) {
        const twice = messagesIn(open, model).find((said, i, all) => all.indexOf(said) < i);
        if (twice !== undefined) yield `${at(open)} has ${about(twice)} twice`;
      }
    },
  },
  'causal-order': {
    promise: 'Each message follows all messages that its author had seen',
    *always({ model, opens }) {
      for (const open of opens) {
        const [all, { groupModel }] = [messagesIn(open, model), open];
        const later = new Set(all);
        for (const said of all) {
          later.delete(said);
          const question =
            said.groupModel === groupModel && said.after.find((one) => one.groupModel === groupModel && later.has(one));
          if (question) yield `${at(open)} has ${about(said)} before ${about(question)}, which its author had`;
        }
      }
    },
  },
  'same-people': {
    promise: 'All devices that consider themselves members see the same people, so a removed one learns of it',
    *settled(world) {
      const peopleAt = ({ group }: Open): string =>
        String(group.people.map(({ devices }) => `(${labelsOf(world, devices)})`).sort());
      for (const members of membersByGroup(world)) yield* differences(members, peopleAt);
    },
  },
  ...ROLE_CHECKERS,
  'members-stay': {
    promise: 'An admitted person stays a member until somebody removes them',
    *settled({ model, opens }) {
      for (const groupModel of model.groupModels.values())
        for (const admission of groupModel.admissions) {
          const { by, epoch } = admission;
          if (by.isGone || !model.stands(admission) || model.wasCut(by, groupModel, epoch)) continue;
          if (opens.some((open) => open.device === by && open.groupModel === groupModel && !open.isMember))
            yield `${by.label} accepted a link of ${admission.inviter.label}, and is no member`;
        }
    },
  },
  'same-history': {
    promise: 'All members end up with the same messages, in the same order',
    *settled(world) {
      const textsAt = ({ group }: Open): string => group.history.map(({ data }) => data.text).join(' ');
      for (const members of membersByGroup(world))
        yield* differences(
          members.filter((one) => showsAll(one) && !mayStall(world, one)),
          textsAt,
        );
    },
  },
  'nothing-lost': {
    promise: 'A message whose `send` resolved stays, also after crashes and full disks',
    *settled({ model, opens }) {
      for (const said of model.said.values()) {
        if (said.kind !== 'message' || said.takenBack !== undefined || !model.stands(said)) continue;
        const open = opens.find(({ device, groupModel }) => device === said.by && groupModel === said.groupModel);
        if (open === undefined || !open.isMember || !showsAll(open) || model.wasCut(said.by, said.groupModel)) continue;
        if (!messagesIn(open, model).includes(said)) yield `${at(open)} has lost its own ${said.token}`;
      }
    },
  },
  'taken-back-for-good': {
    promise: 'A message that was taken back disappears at all members, and never shows again',
    *always({ model, opens, nowMs }) {
      for (const open of opens) {
        const [{ shown, hidden }, all] = [model.memoryOf(open), messagesIn(open, model)];
        for (const said of shown) {
          if (said.takenBack?.groupModel !== open.groupModel || !model.stands(said.takenBack)) continue;
          if (!all.includes(said)) {
            if (showsAll(open) && model.stands(said) && !hidden.has(said)) hidden.set(said, nowMs);
          } else if (hidden.has(said) || (said.takenBack.by === open.device && !hasLeftSince(open, said.takenBack)))
            yield `${at(open)} shows ${about(said)}, which it knows was taken back`;
        }
      }
    },
    *settled({ model, opens }) {
      for (const open of opens.filter(({ isMember }) => isMember))
        for (const said of messagesIn(open, model))
          if (
            said.takenBack?.groupModel === open.groupModel &&
            model.stands(said.takenBack) &&
            !model.wasCut(said.takenBack.by)
          )
            yield `${at(open)} still shows ${about(said)}, which was taken back`;
    },
  },
  erased: ERASED,
  unread: {
    promise: 'A message of somebody else is unread until a device of the person marks it, also if it comes late',
    *always({ model, opens }) {
      for (const open of opens.filter((one) => one.isMember && showsAll(one))) {
        const [{ device, groupModel, group }, memory] = [open, model.memoryOf(open)];
        if (model.wasPutBack(device)) continue;
        const unread = new Set(group.unread.map((message) => model.messageOf(message)));
        const marked = [...(groupModel.marked.get(device.person) ?? [])];
        for (const said of messagesIn(open, model)) {
          if (said.groupModel !== groupModel || said.by.person === device.person) continue;
          if (memory.marked.has(said) && unread.has(said))
            yield `${at(open)} has marked ${about(said)}, and it is unread`;
          const isMarked = marked.some(({ by, step }) => by === said.by && step >= said.step);
          if (said.step > memory.memberSince && !isMarked && !unread.has(said) && !model.wasPutBack(said.by))
            yield `${at(open)} never marked ${about(said)}, and it is not unread`;
        }
      }
    },
  },
  'same-devices': {
    promise: 'The devices of a person agree on which they are, and on the name',
    *settled(world) {
      const devicesAt = ({ node }: Device): string =>
        `${labelsOf(
          world,
          node!.me.devices.map(({ id }) => id),
        )}, called ${node!.name}`;
      for (const [a, b] of siblingsIn(world))
        if (devicesAt(a) !== devicesAt(b)) yield `${a.label} has ${devicesAt(a)}, and ${b.label} has ${devicesAt(b)}`;
    },
  },
  'one-person': {
    promise: 'All linked devices of a person are in its groups, and friends see them as one person',
    *settled(world) {
      for (const [a, b] of siblingsIn(world))
        for (const open of a.open.values()) {
          if (!open.isMember || world.model.wasCut(a, open.groupModel) || world.model.wasCut(b, open.groupModel))
            continue;
          // A private group that `b` has merged into another one.
          if ([...a.node!.me.hidden, ...a.unhidden].includes(open.name) && open.group.people.length === 1) continue;
          if (!open.group.people.some(({ me, devices }) => me && devices.includes(b.id)))
            yield `${at(open)} does not count ${b.label} as the same person`;
          else if (![...b.open.values()].some(({ groupModel }) => groupModel === open.groupModel))
            yield `${b.label} lacks the group that ${a.label} calls "${open.name}"`;
        }
    },
  },
  'shared-data': {
    promise: 'Members who share a CRDT end up with the same state',
    *settled(world) {
      const itemsAt = ({ shared }: Open): string => String([...shared!.set.items].sort());
      for (const members of membersByGroup(world))
        yield* differences(
          members.filter((one) => one.shared !== undefined && !mayStall(world, one)),
          itemsAt,
        );
    },
  },
  documents: DOCUMENTS_CONVERGE,
  'stored-replicates': {
    promise: 'A member gets the messages and documents of a node whose app has not opened the group',
  },
  'unsent-stays': {
    promise: 'A small `retention` evicts no message before another device has it',
    *settled({ model, devices, opens }) {
      // A second device or a keeper may be the one that confirms a message, and then evict it.
      const [small, ...others] = devices.filter((one) => one.traits.keep !== undefined || one.wasFull);
      if (others.length > 0 || devices.some((one) => model.wasCut(one) || one.isRestored || one.traits.isKeeper))
        return;
      for (const said of model.said.values()) {
        if (said.by !== small || said.kind !== 'message' || said.takenBack || !model.stands(said)) continue;
        for (const open of opens.filter((one) => one.isMember && one.groupModel === said.groupModel && showsAll(one)))
          if (said.listed.includes(open.device) && !messagesIn(open, model).includes(said))
            yield `${at(open)} lacks ${about(said)}`;
      }
    },
  },
  'gossip-audience': {
    promise:
      'A message of an app reaches only those whom `hops`, `hear` and `tell` allow, and each once in 14 days, less the 22 hours by which a clock may jump',
    *always({ model: { gossip }, running, nowMs }) {
      for (const device of running)
        for (const [i, text] of tipsAt(device).entries()) {
          const tip = gossip.tips.get(text)!;
          if (tipsAt(device).indexOf(text) < i && nowMs - tip.atMs < SEEN_MS) yield `${device.label} got ${text} twice`;
          if (tip.isRefused) yield `${device.label} got ${text}, though it was refused`;
          if (!gossip.audienceOf(tip).has(device)) yield `${device.label} got ${text} of ${tip.by.label}`;
        }
    },
  },
  'trust-follows': {
    promise: 'Blocks and the config of an app hold on all devices of a person, on a new one from its first start',
    settled: ({ model }) => model.gossip.differences(),
  },
  'gossip-arrives': {
    promise: 'Friends get the messages of an app that they missed when they come back',
    *settled({ model, nowMs }) {
      for (const { by, text, owed, atMs } of model.gossip.tips.values())
        for (const friend of owed)
          if (
            nowMs - atMs < WEEK_MS &&
            friend.tips !== undefined &&
            by.tips !== undefined &&
            !tipsAt(friend).includes(text)
          )
            yield `${friend.label} lacks ${text} of ${by.label}`;
    },
  },
  'same-state': {
    promise: 'Wrapped objects apply the calls that they share in the same order, and keep their own after a restart',
    *settled({ app, running, model }) {
      if (app !== 'object') return;
      for (const a of running.filter(({ tips }) => tips !== undefined)) {
        for (const { by, text, isDone } of model.gossip.tips.values())
          if (by === a && isDone && !model.wasPutBack(a) && !tipsAt(a).includes(text))
            yield `${a.label} has lost its ${text}`;
        const common = (one: Device, other: Device): string =>
          String(tipsAt(one).filter((text) => tipsAt(other).includes(text)));
        for (const b of running)
          if (common(a, b) !== common(b, a))
            yield `${a.label} has [${common(a, b)}], and ${b.label} has [${common(b, a)}]`;
      }
    },
  },
  'apps-converge': appsConverge(membersByGroup),
  'accepted-stays': acceptedStays(membersByGroup),
  'removed-write-nothing': REMOVED_WRITE_NOTHING,
  status: statusHolds(membersByGroup),
  'keepers-deliver': { promise: 'Members who only ever meet at a keeper get each other’s messages, after any absence' },
  'named-keepers-store': {
    promise:
      'A keeper for anybody gets all of each group whose members name it in `keepers`, without being their friend',
    *settled(world) {
      for (const keeper of world.namedKeepers.filter(({ wasFull }) => !wasFull))
        for (const members of membersByGroup(world))
          for (const open of members.filter((one) => members.length > 1 && !mayStall(world, one)))
            if (!open.group.keepers.some(({ id, hasAll }) => id === keeper.id && hasAll) && !isLeftBehind(open))
              yield `${at(open)} does not say that ${keeper.label} has all`;
    },
  },
  'files-arrive': {
    promise: 'A file arrives unchanged from a member who has it, or from a keeper who was said to have all',
  },
  'no-unasked-friend': {
    promise: "A group's invite makes no friend: a node adds only people whose friendship its user has asked for",
  },
  'links-are-limited': {
    promise: 'An invite link admits no more people than its use limit, and nobody after `uninvite`',
  },
  ...LINK_CHECKERS,
  'confirmed-stays': confirmedStays,
  'waits-end': {
    promise:
      'A link that is used with `wait` takes effect once its inviter is back, also across restarts, unless `uninvite` ends the wait',
  },
  'calls-take-effect': { promise: 'A call that resolves has had its effect, such as `part`, `mute` or `me.remove`' },
  'calls-end': { promise: 'Each call resolves or fails within ten minutes' },
  'clear-errors': { promise: 'A call fails only with a `HearsayError` that names no bug, and no invariant breaks' },
  'starts-again': { promise: 'A node starts after any crash' },
  'no-crash': { promise: 'No error goes uncaught, and no agent stops while its disk has room' },
  'no-false-alarm': {
    promise:
      'No honest member is accused of equivocation or of sending bad data, and no node reports damage or lost trust',
  },
} as const satisfies Record<string, Checker>;

/** The first thing that is wrong. */
export function check(world: World, when: 'always' | 'settled'): Violation | undefined {
  for (const [checker, { [when]: run }] of Object.entries<Checker>(CHECKERS))
    if (world.model.minds(checker)) for (const text of run?.(world) ?? []) return { checker, text };
  return undefined;
}

/** @param isAtOnce looks only at the device that did the removal */
function* listedThoughOut(world: World, isAtOnce: boolean): Iterable<string> {
  const { model, opens } = world;
  const untold = isAtOnce ? [] : untoldIn(world);
  for (const open of opens.filter((one) => !untold.includes(one)))
    for (const bar of open.groupModel.bars) {
      if (
        !open.isMember ||
        open.groupModel.isAbandoned ||
        (isAtOnce && (bar.by !== open.device || bar.kind === 'leave'))
      )
        continue;
      const back = open.listed.find((device) => model.keepsOut(bar, device));
      if (back !== undefined) yield `${at(open)} lists ${back.label}, despite the ${bar.kind} by ${bar.by.label}`;
    }
}

/** Whether a device was removed by one that has gone since. It may never be told, and finds its store closed. */
function isLeftBehind({ device, groupModel }: Open): boolean {
  const hasGone = ({ by, step }: Bar): boolean => by.isGone || (groupModel.leftAt.get(by) ?? -1) > step;
  const isReadmitted = ({ step }: Bar): boolean =>
    groupModel.admissionsOf(device.person).some((one) => one.step > step);
  const removals = groupModel.bars.filter(({ kind, outcome }) => kind === 'remove' && outcome === 'done');
  return removals.some(
    (bar) => (bar.device ?? device) === device && bar.person === device.person && hasGone(bar) && !isReadmitted(bar),
  );
}

/** A device that leaves deletes the group, and all that it knew of it. */
function hasLeftSince({ device, groupModel }: Open, act: Act): boolean {
  return (groupModel.leftAt.get(device) ?? -1) > act.step;
}

function tipsAt({ tips }: Device): readonly string[] {
  return tips?.list() ?? [];
}

/** Each running device with each other one that it calls its own. */
function* siblingsIn(world: World): Iterable<readonly [Device, Device]> {
  for (const device of world.running)
    for (const { id, isThis } of device.node!.me.devices) {
      const other = world.find(id);
      // A lost device begins anew, and tells nobody. A restored one, or one that is lost itself, may know no other.
      const isUntold = other?.lostBy !== undefined && (device.isRestored || device.lostBy !== undefined);
      if (isUntold || (other?.lostBy?.lostBy !== undefined && !world.strict.has('removal-undone'))) continue;
      if (!isThis && other?.node !== undefined && !world.model.relinked.has(device.person)) yield [device, other];
    }
}
