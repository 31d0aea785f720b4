/**
 * Draws a history from a seed and runs it, or runs a given one again. Each seed has a world and weights of its own
 * (swarm testing: Groce et al., ISSTA 2012), so that steps which are rare on average are common in some histories.
 */
import { seededRandom } from '../../../src/random.ts';
import { check } from './checkers.ts';
import type { Violation } from './model.ts';
import { DEVICES } from './steps/devices.ts';
import { FAULTS } from './steps/faults.ts';
import { FRIENDS } from './steps/friends.ts';
import { MEMBERS } from './steps/members.ts';
import { MESSAGES } from './steps/messages.ts';
import { SETTLING } from './steps/settling.ts';
import { Dice } from './steps/step.ts';
import type { Kind } from './steps/step.ts';
import { World } from './world.ts';

const KINDS = { ...MESSAGES, ...MEMBERS, ...DEVICES, ...FRIENDS, ...FAULTS, ...SETTLING };
type Kinds = typeof KINDS;
type Name = keyof Kinds;

const countedAs = (name: Name): string => `${KINDS[name].isFault === true ? 'fault' : 'step'}.${name}`;
/** The names under which {@link History.counts} has the kinds of steps. */
export const COUNTED_KINDS = (Object.keys(KINDS) as Name[]).map(countedAs);

/** What happens, and how many ms pass after it. */
export type Step = { [N in Name]: readonly [N, Parameters<Kinds[N]['run']>[1], pauseMs?: number] }[Name];

export interface Options {
  /** Exemptions that do not apply. */
  readonly strict?: readonly string[];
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
const PEOPLE = ['Ann', 'Bob', 'Cat', 'Dan'];
const PAUSES_MS: readonly (readonly number[])[] = [
  [0, 0, 40, 300],
  [0, 300, 300, 3_000],
  [300, 1_000, 3_000],
];
/** Without these, little else can happen. */
const BASICS: readonly string[] = ['send', 'open', 'join', 'start', 'freeDisk'];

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
  for (const step of given ?? draw(world, steps)) {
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

/** Each step is drawn when the one before it has run. @param done the steps that have */
function* draw(world: World, done: readonly Step[]): Iterable<Step> {
  const dice = new Dice(world, seededRandom(`history ${world.seed}`));
  const pauses = dice.pick(PAUSES_MS)!;
  const weights = drawWeights(dice);
  const total = weights.reduce((sum, [, weight]) => sum + weight, 0);
  const drawn = function* (name: Name): Iterable<Step> {
    const args = KINDS[name].draw(dice);
    if (args !== undefined) yield [name, args, dice.pick(pauses)] as Step;
  };
  yield* opening(dice);
  const length = done.length + MIN_STEPS + dice.below(11);
  while (done.length < length) {
    // If all devices are gone, somebody buys one.
    if (world.users.length === 0) yield ['add', { device: `Eve${world.devices.length}` }];
    let left = (dice.below(2 ** 30) / 2 ** 30) * total;
    yield* drawn(weights.find(([, weight]) => (left -= weight) < 0)![0]);
  }
  if (world.isApart || dice.oneIn(4)) yield* drawn('takeTurns');
  yield ['settle', { n: 100_000 }];
}

/** Each seed leaves out some kinds of steps, and favours a few. */
function drawWeights(dice: Dice): readonly (readonly [Name, number])[] {
  const share = dice.pick([3, 5, 8]);
  return (Object.keys(KINDS) as Name[]).map((name) => {
    const isIn = dice.below(10) < share || BASICS.includes(name);
    return [name, isIn ? KINDS[name].weight * dice.pick([1, 1, 1, 1, 3, 3, 10]) : 0];
  });
}

/** People, keepers, second devices and a first group. */
function* opening(dice: Dice): Iterable<Step> {
  dice.groups = dice.pick([1, 1, 2, 3]);
  const people = PEOPLE.slice(0, dice.pick([2, 2, 2, 3, 3, 3, 3, 4]));
  dice.maxUsers = people.length + dice.pick([0, 1, 1, 1, 2, 2, 3]);
  const keepers = ['Kim', 'Lee'].slice(0, dice.pick([0, 0, 1, 1, 1, 2]));
  const [isSmall, isFriendly] = [dice.oneIn(5), !dice.oneIn(4)];
  if (dice.oneIn(3)) yield ['runTips', SETTLING.runTips.draw(dice)!];
  for (const device of people) {
    const limit = isSmall && dice.oneIn(2) ? dice.pick([{ keep: 3 }, { keep: 8 }, { latest: 3 }]) : {};
    yield ['add', { device, ...limit }];
  }
  for (const whom of keepers) {
    yield ['add', { device: whom, isKeeper: true }];
    for (const by of people) if (by === 'Ann' || isFriendly || dice.oneIn(2)) yield ['befriend', { by, whom }];
  }
  for (const by of people)
    if (dice.oneIn(4) && dice.nextLabel(by) !== undefined) yield ['link', { by, device: `${by}2` }];
  yield ['open', { by: 'Ann', group: 'trip' }];
  const inside = ['Ann'];
  for (const who of people.slice(1))
    if (!dice.oneIn(5)) {
      yield ['join', { by: dice.oneIn(2) ? 'Ann' : dice.pick(inside)!, group: 'trip', who }, 300];
      inside.push(who);
    }
  if (dice.oneIn(2)) yield ['settle', {}];
  if (keepers.length > 0 && dice.oneIn(2)) yield ['keepApart', {}];
}

function describe(world: World): readonly string[] {
  return world.opens.map(({ device, name, group, room }) => {
    const people = group.people.map(({ devices }) => devices.map((id) => world.find(id)?.label).join('+'));
    const keepers = group.keepers.map(({ id, hasAll }) => `${world.find(id)?.label}${hasAll ? '' : '?'}`);
    const number = [...world.model.rooms.values()].indexOf(room);
    const texts = group.history.map(({ data }) => /\d+/.exec(data.text));
    return `      ${device.label} "${name}" #${number}: ${people.join(' ')} | ${keepers.join(' ')} | ${texts.join(' ')}`;
  });
}
