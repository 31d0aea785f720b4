/** Histories of a family whose phones vanish at any moment, beside a relay that may be full. */
import { seededRandom } from '../../../../src/base/random.ts';
import { expectConfirmed, mayBeOut, noteConfirmed } from '../confirmed-changes.ts';
import type { Device } from '../device.ts';
import type { Step } from '../history.ts';
import { machine } from '../../machine/machine.ts';
import type { Data } from '../model.ts';
import { linksOf, type PersonalLink } from '../personal-links.ts';
import { DAY, SECOND, type World } from '../world.ts';
import { GROUP_APPS } from './group-apps.ts';
import { MEMBERS } from './members.ts';
import { labelFor, PERSONAL_LINKS } from './personal-links.ts';
import { expectEffect, kind, Picker, type DeviceInGroup } from './step.ts';

/** In these histories, one visit in three names no keeper, and tries a removal. */
const hasBareStarts = (seed: number): boolean => seed >= 350_000_000 && seed < 390_000_000;

const AUDIT_MS = 30 * SECOND;
const never = (): undefined => undefined;

async function auditMember(world: World, device: Device): Promise<void> {
  if (!(await world.wake(device))) return;
  await world.pass(AUDIT_MS);
  for (const open of device.open.values()) expectConfirmed(world, open);
  await world.stop(device);
}

async function auditLink(world: World, { key, text, made, openers }: PersonalLink): Promise<void> {
  const device = Object.assign(world.add(labelFor(world, key.person)), { parent: key });
  openers.set(device, world.model.epoch);
  await world.wake(device);
  const outcome = await world.try(device, () => device.node!.accept<Data>(text));
  if (outcome.is === 'done') {
    await world.pass(0);
    await auditMember(world, device);
  } else {
    // `uninvite({ for })` ends all links of a person.
    const keys = [...linksOf(world).values()].map((link) => link.key).filter(({ person }) => person === key.person);
    const mayHaveEnded = [made.by, ...keys].some((one) => mayBeOut(world, one, made.groupModel));
    if (!mayHaveEnded && !world.namedKeepers[0]!.wasFull)
      world.model.broke('confirmed-stays', `${device.label} cannot open a link that is good: ${outcome.code}`);
    await world.stop(device);
  }
  device.isGone = true;
}

export const VANISHINGS = {
  /** The device is lost for good after this time, in whatever step that is. */
  vanish: kind<{ device: string; afterMs: number }>({
    weight: 0,
    isFault: true,
    draw: never,
    async run(world, { device: label, afterMs }) {
      const device = world.find(label);
      if (device === undefined) return false;
      machine.time.after(afterMs, -1, () => {
        noteConfirmed(world);
        device.kill();
        device.isGone = true;
        world.model.forgets(device, 0);
      });
      return undefined;
    },
  }),

  /** The node starts without the option `keepers`, as under a script or on a directory that the command has made. */
  startBare: kind<{ device: string }>({
    weight: 0,
    isFault: true,
    draw: never,
    async run(world, { device: label }) {
      const device = world.find(label);
      if (device === undefined || device.isGone || device.node !== undefined) return false;
      return void (await world.outcomeOf(device, () => device.start({ keepers: [] })));
    },
  }),

  /** Nobody visits. The relay deletes what has expired when it starts. */
  passMonths: kind<{ days: number }>({
    weight: 0,
    isFault: true,
    draw: never,
    async run(world, { days }) {
      for (const device of world.running.toReversed()) await world.stop(device);
      await world.jump(days * DAY);
      for (const keeper of world.namedKeepers) {
        keeper.disk.isFull = false;
        await world.wake(keeper);
      }
    },
  }),

  callOften: kind<DeviceInGroup & { n: number; count: number; pauseMs: number }>({
    weight: 0,
    draw: never,
    async run(world, { n, count, pauseMs, ...place }) {
      for (let i = 0; i < count; i += 1) {
        if ((await GROUP_APPS.callInGroup.run(world, { ...place, n: 100_000 + 100 * n + i })) === false) break;
        await machine.time.pass(pauseMs);
      }
    },
  }),

  moveTo: kind<DeviceInGroup>({
    weight: 0,
    draw: never,
    async run(world, { by, group }) {
      const device = world.find(by);
      const open = device !== undefined && (await world.wake(device)) ? device.open.get(group) : undefined;
      if (open?.isMember !== true) return false;
      const outcome = await world.try(open.device, async () =>
        open.group.moveTo(await open.device.node!.group('next')),
      );
      if (outcome.is === 'done')
        expectEffect(world, open.device, 'moveTo', () => open.running?.app.status.movedBy?.me === true);
      return undefined;
    },
  }),

  /** Each member and each link visits alone. Each repairs the relay's copy for the next, so `first` matters. */
  audit: kind<{ first: number }>({
    weight: 0,
    draw: never,
    async run(world, { first }) {
      // One of them may run without `keepers`.
      for (const device of world.users) if (device.node !== undefined) await world.stop(device);
      const visits = [
        ...world.users.map((device) => () => auditMember(world, device)),
        ...[...linksOf(world).values()].map((link) => () => auditLink(world, link)),
      ];
      for (const i of visits.keys()) await visits[(first + i) % visits.length]!();
    },
  }),
};

const DRAWN = { ...PERSONAL_LINKS, remove: MEMBERS.remove };

function* drawn(picker: Picker, name: keyof typeof DRAWN): Iterable<Step> {
  const args = DRAWN[name].draw(picker);
  if (args !== undefined) yield [name, args, picker.pick([0, 0, 300])] as Step;
}

function calls(picker: Picker, by: string): Step {
  const [count, pauseMs] = [picker.pick([1, 1, 10, 40]), picker.pick([0, 200])];
  return ['callOften', { by, group: 'trip', n: picker.number(), count, pauseMs }, picker.pick([0, 1_000])];
}

/** A visit, which the device may not survive. */
function* visitOf(picker: Picker, device: string, hasLinks: boolean): Iterable<Step> {
  const [isOffline, { isApart }] = [picker.oneIn(8), picker.world];
  const isBare = hasBareStarts(picker.world.seed) && picker.oneIn(3);
  const changes = ['remove', ...(hasLinks ? (['inviteFor', 'revokeLink'] as const) : [])] as const;
  const parts: (() => Iterable<Step>)[] = [
    () => [[isBare ? 'startBare' : 'start', { device }, picker.pick([0, 1_000, 5_000, 5_000])]],
    () => [calls(picker, device)],
    () => (isBare || picker.oneIn(2) ? drawn(picker, isBare ? 'remove' : picker.pick(changes)!) : []),
    () => [calls(picker, device)],
  ];
  const doomed = picker.below(2 * parts.length);
  if (isOffline) yield ['goOffline', { device }];
  for (const [i, part] of parts.entries()) {
    if (i === doomed) yield ['vanish', { device, afterMs: picker.below(picker.pick([200, 1_000, 7_000])) }];
    yield* part();
  }
  if (isApart || picker.oneIn(2)) yield [picker.pick(['stop', 'stop', 'kill'] as const), { device }, 7_000];
  if (isOffline) yield ['heal', {}];
  if (isOffline && isApart) yield ['keepApart', {}];
}

export function* drawVanishings(
  world: World,
  firstGroup: (picker: Picker, people: readonly string[]) => Iterable<Step>,
): Iterable<Step> {
  const picker = new Picker(world, seededRandom(`vanishings ${world.seed}`));
  const hasLinks = !picker.oneIn(4);
  const people = hasLinks ? ['Ann'] : ['Ann', 'Bob', 'Cat', 'Dan'];
  yield ['runInGroups', { as: 'object' }];
  yield ['add', { device: 'Ray', isKeeper: true, isForAnybody: true, ...(picker.oneIn(2) && { quotaBytes: 2 ** 16 }) }];
  for (const device of people) yield ['add', { device }];
  yield* firstGroup(picker, people);
  if (world.protocol === 2) yield ['upgrade', { by: 'Ann', group: 'trip' }, 6_000];
  if (!picker.oneIn(4)) yield ['keepApart', {}];
  for (const link of hasLinks ? [1_001, 1_002, 1_003] : []) {
    yield ['inviteFor', { by: 'Ann', group: 'trip', link, person: ['Pat', 'Quin', 'Sam'][link - 1_001]! }];
    if (!picker.oneIn(3)) yield ['openLink', { link }, 6_000];
  }
  yield ['passMonths', { days: 1 }];
  for (let left = 2 + picker.below(8); left > 0; left -= 1) {
    if (world.users.length === 0 || picker.oneIn(6)) yield* drawn(picker, 'openLink');
    if (picker.oneIn(25)) yield ['fillDisk', { device: 'Ray' }];
    const device = picker.pick(world.users);
    if (device !== undefined) yield* visitOf(picker, device.label, hasLinks);
    if (picker.oneIn(3)) yield ['passMonths', { days: 32 }];
  }
  yield ['passMonths', { days: picker.pick([0, 32, 100]) }];
  yield ['audit', { first: picker.below(12) }];
  yield ['moveTo', { by: 'Ann', group: 'trip' }];
}
