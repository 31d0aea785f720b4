/**
 * Draws a history from a seed and runs it, or runs a given one again. Each seed has a world and weights of its own
 * (swarm testing: Groce et al., ISSTA 2012), so that steps which are rare on average are common in some histories.
 */
import { seededRandom } from '../../../src/base/random.ts';
import { hasChangingTrust } from './apps.ts';
import { check } from './checkers.ts';
import type { ExemptionName } from './exemptions.ts';
import { FIRST_FORM_SEED, formOf } from './forms.ts';
import type { Violation } from './model.ts';
import { hasVanishings } from './confirmed-changes.ts';
import { hasNewOwners, hasPersonalLinks } from './personal-links.ts';
import { hasEarlierRelease, hasUnseenRemovals } from './removal-seeds.ts';
import { drawChangingTrust } from './steps/changing-trust.ts';
import { CLOSE_CALLS, drawCloseCalls, hasCloseCalls } from './steps/close-calls.ts';
import { DEVICES } from './steps/devices.ts';
import { DOCUMENTS } from './steps/documents.ts';
import { FAULTS } from './steps/faults.ts';
import { FRIENDS } from './steps/friends.ts';
import { GROUP_APPS } from './steps/group-apps.ts';
import { MEMBERS } from './steps/members.ts';
import { MESSAGES } from './steps/messages.ts';
import { drawNewOwners } from './steps/new-owners.ts';
import { PERSONAL_LINKS } from './steps/personal-links.ts';
import { hasRoles, ROLES } from './steps/roles.ts';
import { SETTLING } from './steps/settling.ts';
import { Picker, type Kind } from './steps/step.ts';
import { unseenRemoval } from './steps/unseen-removal.ts';
import { drawVanishings, VANISHINGS } from './steps/vanishings.ts';
import { WAITING } from './steps/waiting.ts';
import { World } from './world.ts';

const WEIGHTED = { ...MESSAGES, ...MEMBERS, ...DEVICES, ...FRIENDS, ...FAULTS, ...SETTLING };
const KINDS = {
  ...WEIGHTED,
  ...GROUP_APPS,
  ...DOCUMENTS,
  ...ROLES,
  ...WAITING,
  ...PERSONAL_LINKS,
  ...VANISHINGS,
  ...CLOSE_CALLS,
};
type Kinds = typeof KINDS;
type Name = keyof Kinds;

const countedAs = (name: Name): string => `${KINDS[name].isFault === true ? 'fault' : 'step'}.${name}`;
/** The names under which {@link History.counts} has the kinds of steps. */
export const COUNTED_KINDS = (Object.keys(KINDS) as Name[]).map(countedAs);

/** What happens, and how many ms pass after it. */
export type Step = { [N in Name]: readonly [N, Parameters<Kinds[N]['run']>[1], pauseMs?: number] }[Name];

export interface Options {
  /** Exemptions that do not apply. */
  readonly strict?: readonly ExemptionName[];
  /** Checkers that do not count. */
  readonly ignored?: readonly string[];
  readonly isLogged?: boolean;
}

export interface History {
  readonly seed: number;
  readonly steps: readonly Step[];
  readonly violation: Violation | undefined;
  /** A hash of all that the nodes emitted, sent and wrote, with the times. */
  readonly trace: string;
  readonly counts: ReadonlyMap<string, number>;
  readonly members: ReadonlySet<string>;
  readonly lines: readonly string[];
}

/** Steps of a history, after those that set its world up. */
const MIN_STEPS = 50;
/** One history in nine runs an app in its groups, so that such apps meet every theme. */
const hasGroupApps = (seed: number): boolean => seed % 9 === 4 || formOf(seed) !== undefined || hasUnseenRemovals(seed);
/** One history in seven has Yjs documents, and nodes whose apps open no group. */
const hasDocuments = (seed: number): boolean => seed % 7 === 4 && formOf(seed) === undefined;
/** From seed 800000000 on, all name a keeper that is nobody's friend, and some links wait for their inviter. */
const isOfWebApp = (seed: number): boolean => seed >= 800_000_000 && seed < FIRST_FORM_SEED;
const PEOPLE = ['Ann', 'Bob', 'Cat', 'Dan'];
const PAUSES_MS: readonly (readonly number[])[] = [
  [0, 0, 40, 300],
  [0, 300, 300, 3_000],
  [300, 1_000, 3_000],
];
/** Without these, little else can happen. */
const BASICS: readonly string[] = ['send', 'open', 'join', 'start', 'freeDisk'];

const byWeight = (kinds: Readonly<Record<string, { readonly weight: number }>>): readonly Name[] =>
  Object.entries(kinds).flatMap(([name, { weight }]) => Array<Name>(weight).fill(name as Name));
const [ROLE_STEPS, DOCUMENT_STEPS, WAITING_STEPS] = [byWeight(ROLES), byWeight(DOCUMENTS), byWeight(WAITING)];

/** What a history is mostly about. Its lists are what it draws from, in place of the usual ones. */
interface Theme {
  /** Weights on top of the usual ones. */
  readonly favours: Partial<Record<Name, number>>;
  readonly people?: readonly number[];
  readonly moreDevices?: readonly number[];
  readonly keepers?: readonly number[];
  readonly groups?: readonly number[];
}

/** The last digit of a seed picks one. */
const THEMES: readonly Theme[] = [
  { favours: {} },
  // Members come and go.
  {
    favours: { join: 5, remove: 8, leave: 3, invite: 2, accept: 3, partition: 4, heal: 3, stop: 5 },
    people: [3, 3, 4],
  },
  // Several devices.
  {
    favours: { link: 6, lose: 4, close: 6, remove: 4, join: 5, leave: 2, stop: 12, start: 4, add: 2 },
    people: [2],
    moreDevices: [1, 2, 3],
  },
  // Backups.
  {
    favours: { backup: 10, restore: 10, revoke: 1, remove: 3, leave: 3, lose: 1, destroy: 0.5 },
    people: [2, 3, 3],
    moreDevices: [0, 2, 2, 3],
  },
  // Most are offline most of the time.
  {
    favours: { stop: 40, visit: 10, start: 4, remove: 6, leave: 1 },
    people: [3, 3, 4],
    moreDevices: [0, 0, 1],
    keepers: [1],
  },
  // Long absences.
  {
    favours: { absence: 3, visit: 10, stop: 6, sleep: 1, takeTurns: 1, keepApart: 4 },
    people: [2, 2, 3],
    moreDevices: [0, 0, 1],
    keepers: [1, 1, 1, 2],
  },
  // Files.
  {
    favours: { sendPhoto: 50, awaitKeeper: 25, loadPhoto: 20, takeBack: 2, keepApart: 5, stop: 3 },
    people: [2, 2, 3],
    moreDevices: [0, 0, 1],
    keepers: [0, 1, 1, 1],
  },
  // A chat on bad lines and disks.
  {
    favours: {
      markRead: 8,
      edit: 4,
      takeBack: 4,
      partition: 4,
      heal: 4,
      loseFrames: 3,
      crashAtWrite: 4,
      fillDisk: 1,
      copyDirectory: 1,
      putCopyBack: 2,
    },
    people: [2, 2, 3],
  },
  // Groups of the same name.
  {
    favours: { open: 12, join: 8, send: 8, link: 2, stop: 3, partition: 2, keepApart: 3, leave: 2 },
    people: [2],
    moreDevices: [1, 2],
    groups: [2, 3],
    keepers: [0, 0, 0, 1],
  },
  // Apps.
  {
    favours: { publish: 20, configure: 3, befriend: 5, part: 3, meet: 2, block: 1, restartApp: 2, stop: 4, settle: 1 },
    people: [3, 4],
  },
];

/** Histories of `state` and `inPlace` have three to five users' devices, and more restarts, crashes and partitions. */
function themeOf(seed: number): Theme {
  const theme = THEMES[seed % THEMES.length]!;
  if (hasUnseenRemovals(seed)) return { ...theme, people: [3, 4, 4], moreDevices: [0, 0, 1] };
  const favours = { publish: 20, stop: 3, kill: 4, crashAtWrite: 4, start: 8, partition: 4, heal: 3, ...theme.favours };
  return formOf(seed) === undefined ? theme : { ...theme, favours, people: [3, 4], moreDevices: [0, 1] };
}

/** Runs the history of a seed, or these steps in the world of that seed. It ends at the first violation. */
export async function runHistory(seed: number, given: readonly Step[] | undefined, options: Options): Promise<History> {
  const world = new World(seed, options.strict ?? [], options.ignored ?? []);
  const { model, counts, members } = world;
  if (options.isLogged === true) model.lines = [];
  model.checkNow = () => {
    model.violation ??= check(world, 'always');
    model.reads.length = 0;
  };
  const steps: Step[] = [];
  for (const step of given ?? stepsOf(world, steps)) {
    const [name, args, pauseMs = 0] = step;
    const kind = KINDS[name] as Kind<unknown>;
    model.step += 1;
    model.lines?.push(JSON.stringify(step));
    if ((await kind.run(world, args)) === false) continue;
    steps.push(step);
    world.count(countedAs(name));
    await world.pass(pauseMs);
    model.checkNow();
    model.lines?.push(...describe(world));
    if (model.violation !== undefined) break;
  }
  model.trace.add(world.wires.traffic.bytes);
  return {
    seed,
    steps,
    violation: model.violation,
    trace: String(model.trace),
    counts,
    members,
    lines: model.lines ?? [],
  };
}

function stepsOf(world: World, done: readonly Step[]): Iterable<Step> {
  if (hasChangingTrust(world.seed)) return drawChangingTrust(world);
  if (hasCloseCalls(world.seed)) return drawCloseCalls(world);
  if (hasVanishings(world.seed)) return drawVanishings(world, firstGroup);
  if (hasNewOwners(world.seed)) return drawNewOwners(world, firstGroup);
  return (hasPersonalLinks(world.seed) ? drawFamily : draw)(world, done);
}

/** Each step is drawn when the one before it has run. @param done the steps that have */
function* draw(world: World, done: readonly Step[]): Iterable<Step> {
  const picker = new Picker(world, seededRandom(`history ${world.seed}`));
  const pauses = picker.pick(PAUSES_MS)!;
  const theme = themeOf(world.seed);
  const weights = drawWeights(picker, theme);
  const total = weights.reduce((sum, [, weight]) => sum + weight, 0);
  const drawn = function* (name: Name, from: Picker = picker): Iterable<Step> {
    const args = KINDS[name].draw(from);
    if (args !== undefined) yield [name, args, from.pick(pauses)] as Step;
  };
  // The model promises the most of a change that has reached everybody.
  const changeOfRoles = function* (from: Picker, settlesOneIn: number): Iterable<Step> {
    const isUpgrade = world.opens.some((open) => !open.hasRoles) && !from.oneIn(4);
    for (const step of drawn(isUpgrade ? 'upgrade' : from.pick(ROLE_STEPS)!, from)) {
      yield step;
      if (step[0] === 'setRole') yield* sequelOf(step[1], picker);
    }
    if (from.oneIn(settlesOneIn)) yield ['settle', {}];
  };
  // Each has a random source of its own, so that it leaves the other histories as they are.
  const pickerOf = (label: string, has: (seed: number) => boolean): Picker | undefined =>
    has(world.seed) ? new Picker(world, seededRandom(`${label} ${world.seed}`)) : undefined;
  const [apps, roles] = [pickerOf('apps', hasGroupApps), pickerOf('roles', hasRoles)];
  const [documents, waits] = [pickerOf('documents', hasDocuments), pickerOf('waits', isOfWebApp)];
  const followers = pickerOf('followers', hasRoles);
  // A proposal seldom waits, so the weights alone would hardly ever meet one.
  const lateFollow = (): Iterable<Step> => (followers?.oneIn(3) === true ? drawn('follow', followers) : []);
  if (apps !== undefined) yield* drawn('runInGroups', apps);
  yield* opening(picker, theme);
  yield* unseenRemoval(apps, true);
  if (roles?.oneIn(world.protocol === 2 ? 4 : 2) === true) yield* changeOfRoles(roles, 2);
  const length = done.length + MIN_STEPS + picker.below(11);
  while (done.length < length) {
    // If all devices are gone, somebody buys one.
    if (world.users.length === 0) yield ['add', { device: `Eve${world.devices.length}` }];
    let left = (picker.below(2 ** 30) / 2 ** 30) * total;
    yield* drawn(weights.find(([, weight]) => (left -= weight) < 0)![0]);
    if (apps?.oneIn(3) === true) yield* drawn(apps.oneIn(6) ? 'restartInGroup' : 'callInGroup', apps);
    yield* unseenRemoval(apps, false);
    if (documents?.oneIn(2) === true) yield* drawn(documents.pick(DOCUMENT_STEPS)!, documents);
    if (waits?.oneIn(10) === true) yield* drawn(waits.pick(WAITING_STEPS)!, waits);
    if (roles?.oneIn(10) === true) yield* changeOfRoles(roles, 8);
    yield* lateFollow();
  }
  if (world.isApart || 'absence' in theme.favours || picker.oneIn(6)) yield* drawn('takeTurns');
  yield ['settle', { n: 100_000 }];
}

/** The steps of a family on phones, with their weights. */
const FAMILY_STEPS = Object.entries({
  ...{ inviteFor: 4, openLink: 8, revokeLink: 2, remove: 3, leave: 1, setRole: 1, send: 12, takeBack: 1 },
  ...{ callInGroup: 5, stop: 6, start: 4, visit: 3, kill: 2, crashAtWrite: 1, destroy: 2, absence: 1 },
  ...{ partition: 1, heal: 1, goOffline: 1, keepApart: 1, settle: 5 },
}).flatMap(([name, weight]) => Array<Name>(weight).fill(name as Name));

/** A history with personal links: everybody names one keeper, and storages come and go. */
function* drawFamily(world: World, done: readonly Step[]): Iterable<Step> {
  const picker = new Picker(world, seededRandom(`family ${world.seed}`));
  const pauses = picker.pick(PAUSES_MS)!;
  const drawn = function* (name: Name): Iterable<Step> {
    const args = KINDS[name].draw(picker);
    if (args !== undefined) yield [name, args, picker.pick(pauses)] as Step;
  };
  const people = PEOPLE.slice(0, picker.pick([1, 2]));
  yield* drawn('runInGroups');
  yield ['add', { device: 'Ray', isKeeper: true, isForAnybody: true }];
  for (const device of people) yield ['add', { device }];
  yield* firstGroup(picker, people);
  yield* drawn('send');
  if (world.protocol === 2) yield ['upgrade', { by: 'Ann', group: 'trip' }, 3_000];
  for (const name of ['inviteFor', 'openLink'] as const) yield* drawn(name);
  // It counts draws, since a family may lose all its storages and links.
  for (let left = 20 * MIN_STEPS; done.length < MIN_STEPS + 10 && left > 0; left -= 1)
    yield* drawn(picker.pick(FAMILY_STEPS)!);
  yield ['settle', { n: 100_000 }];
}

/** A new role is put to the test: a reader writes at once, and an admin removes somebody, also without the owner. */
function* sequelOf({ by, group, whom, role }: Parameters<Kinds['setRole']['run']>[1], picker: Picker): Iterable<Step> {
  const groupModel = picker.world.find(by)?.open.get(group)?.groupModel;
  const open = picker.world.opens.find((one) => one.device.label === whom && one.groupModel === groupModel);
  if (open === undefined) return;
  const place = { by: whom, group: open.name };
  const other = picker.pick(open.listed.filter(({ label, person }) => label !== by && person !== open.device.person));
  if (role === 'reader' && picker.oneIn(2)) yield ['send', { ...place, n: picker.number() }];
  if (role !== 'admin' || other === undefined || !picker.oneIn(3)) return;
  if (picker.oneIn(2)) yield ['leave', { by, group }];
  yield ['settle', {}];
  yield ['remove', { ...place, whom: other.label, force: true }];
}

/** Each seed leaves out some kinds of steps, and favours a few, and those of its theme. */
function drawWeights(picker: Picker, { favours }: Theme): readonly (readonly [Name, number])[] {
  const share = picker.pick(Object.keys(favours).length === 0 ? [5, 8] : [1, 2, 5]);
  return (Object.keys(WEIGHTED) as Name[]).map((name) => {
    const isIn = picker.below(10) < share || BASICS.includes(name);
    const weight = isIn ? KINDS[name].weight * picker.pick([0.3, 0.3, 1, 1, 1, 3]) : 0;
    return [name, weight + (favours[name] ?? 0) * picker.pick([0, 0.5, 1, 1, 1, 2, 2])];
  });
}

/** People, keepers, second devices and a first group. */
function* opening(picker: Picker, theme: Theme): Iterable<Step> {
  picker.groups = picker.pick(theme.groups ?? [1, 1, 1, 2])!;
  const people = PEOPLE.slice(0, picker.pick(theme.people ?? [2, 2, 3, 3, 3, 4]));
  picker.maxUsers = people.length + picker.pick(theme.moreDevices ?? [0, 1, 1, 2])!;
  const keepers = ['Kim', 'Lee'].slice(0, picker.pick(theme.keepers ?? [0, 0, 0, 1, 1, 2]));
  const hasRelay = isOfWebApp(picker.world.seed);
  if (hasRelay) yield ['add', { device: 'Ray', isKeeper: true, isForAnybody: true }];
  const [isSmall, isFriendly, keepsNothing] = [picker.oneIn(5), !picker.oneIn(4), !picker.oneIn(4)];
  const isMixed = hasEarlierRelease(picker.world.seed);
  if ('publish' in theme.favours || picker.oneIn(8)) yield ['runTips', SETTLING.runTips.draw(picker)!];
  for (const device of people) {
    const limit = isSmall && picker.oneIn(2) ? picker.pick([{ keep: 3 }, { keep: 8 }, { latest: 3 }]) : {};
    const isEarlier = isMixed && (device === people[picker.world.seed % people.length] || picker.oneIn(4));
    yield ['add', { device, ...limit, ...(!keepsNothing && { keeps: true }), ...(isEarlier && { isEarlier }) }];
  }
  yield* befriendKeepers(picker, keepers.slice(Number(hasRelay)), people, isFriendly);
  yield* secondDevices(picker, theme, people);
  yield* firstGroup(picker, people);
  if (picker.oneIn(3)) yield ['settle', {}];
  if ('keepApart' in theme.favours ? !picker.oneIn(3) : keepers.length > 0 && picker.oneIn(5)) yield ['keepApart', {}];
}

/** @param isFriendly whether everybody is a friend of each keeper */
function* befriendKeepers(
  picker: Picker,
  keepers: readonly string[],
  people: readonly string[],
  isFriendly: boolean,
): Iterable<Step> {
  for (const whom of keepers) {
    yield ['add', { device: whom, isKeeper: true }];
    for (const by of people) if (by === 'Ann' || isFriendly || picker.oneIn(2)) yield ['befriend', { by, whom }];
  }
}

function* secondDevices(picker: Picker, theme: Theme, people: readonly string[]): Iterable<Step> {
  for (const by of people)
    if (picker.oneIn('link' in theme.favours ? 2 : 4) && picker.nextLabel(by) !== undefined)
      yield ['link', { by, device: `${by}2` }];
}

function* firstGroup(picker: Picker, people: readonly string[]): Iterable<Step> {
  yield ['open', { by: 'Ann', group: 'trip' }];
  const inside = ['Ann'];
  for (const who of people.slice(1))
    if (!picker.oneIn(6)) {
      yield ['join', { by: picker.oneIn(2) ? 'Ann' : picker.pick(inside)!, group: 'trip', who }, 300];
      inside.push(who);
    }
}

function describe(world: World): readonly string[] {
  return world.opens.map(({ device, name, group, groupModel, reign }) => {
    const people = group.people.map(({ devices, role }) => {
      const labels = devices.map((id) => world.find(id)?.label).join('+');
      return role === 'member' ? labels : `${labels}(${role})`;
    });
    const keepers = group.keepers.map(({ id, hasAll }) => `${world.find(id)?.label}${hasAll ? '' : '?'}`);
    const number = [...world.model.groupModels.values()].indexOf(groupModel);
    const texts = group.history.map(({ data }) => /\d+/.exec(data.text));
    return `      ${device.label} "${name}" #${number}${reign ? `/${reign.slice(0, 4)}` : ''}: ${people.join(' ')} | ${keepers.join(' ')} | ${texts.join(' ')}`;
  });
}
