/** The generator of `--core`. Like `draw.ts`, it turns on a few rows of each table for a seed. */
import { seededRandom } from '../../../src/base/random.ts';
import type { Choice, History, Outline, Person, Step } from './history.ts';
import { BOUNDS, type Bounds } from './tables/bounds.ts';
import {
  CORE_BOUNDS,
  CORE_MANNERS,
  CORE_SETTINGS,
  CORE_STEPS,
  INTERRUPTIONS,
  OVERFLOW,
  PEOPLE,
  REACTIONS,
  SCENES,
  SECOND_THOUGHTS,
  TRAITS,
} from './tables/core.ts';
import { withPowerCuts } from './tables/power.ts';
import { KINDS } from './tables/steps.ts';

const CASTS: readonly (readonly Person[])[] = [
  ['Ann', 'Bob', 'Cat', 'Dan'],
  ['Ann', 'Ann', 'Bob', 'Cat'],
  ['Ann', 'Ann', 'Bob'],
  ['Ann', 'Ann', 'Cat'],
  ['Ann', 'Bob', 'Bob', 'Cat'],
];

/** Changes of trust meet the most other rows. */
const FAULTS = [...Object.keys(CORE_STEPS), 'label', 'block', 'block', 'part'] as (keyof typeof CORE_STEPS)[];

export const drawCore = (seed: number): History => withPowerCuts(drawCoreSteps(seed));

export function drawCoreSteps(seed: number): History {
  const random = seededRandom(`core ${seed}`);
  const pick = <T>(all: readonly T[]): T => all[random.below(all.length)] as T;
  const several = <T>(length: number, all: readonly T[]): T[] => Array.from({ length }, () => pick(all));
  const chance = (percent: number): boolean => random.below(100) < percent;
  const settings: Record<string, unknown> = { core: true, noOutbox: true };
  const has = ({ percent, requires = 'core', excludes = [] }: Choice): boolean =>
    chance(percent) && requires in settings && !excludes.some((other) => other in settings);

  for (const [name, row] of Object.entries<Choice>(CORE_SETTINGS)) if (has(row)) settings[name] = pick(row.values);
  for (const [name, row] of Object.entries<Choice>(TRAITS)) {
    const percent = has(row) ? pick(name === 'form' ? [75, 100] : [35, 70]) : 0;
    for (const person of PEOPLE) if (chance(percent)) settings[`${name}Of${person}`] = pick(row.values);
  }
  const bounds = Object.entries(CORE_BOUNDS).flatMap(([name, percent]) => (chance(percent) ? name : []));
  const loads = bounds.map((name) => {
    const { values, load } = BOUNDS[name as keyof Bounds];
    settings[name] = pick(values);
    return name === 'MAX_RUMORS' ? pick([load, OVERFLOW]) : load;
  });

  const manners = Object.entries<Choice>(CORE_MANNERS)
    .filter(([, row]) => has(row))
    .map(([name, { values }]) => ({ name, values, percent: pick([20, 35, 60]) }));
  // Without outboxes, nothing moves unless two people are online together.
  manners.push({ name: 'stays', values: [true], percent: pick([50, 75, 90]) });
  const cast = pick(CASTS);

  function argsOf(name: Step['do']): object {
    const args: object = Reflect.get(CORE_STEPS, name) ?? {};
    return Object.fromEntries(Object.entries(args).map(([field, values]) => [field, pick(values)]));
  }

  function stepOf(given: Outline): Step {
    const fields: Record<string, unknown> = { do: given.do, by: pick(cast), ...argsOf(given.do) };
    for (const { name, values, percent } of KINDS[given.do].needs === 'nothing' ? [] : manners)
      if (chance(percent) && (name !== 'burst' || given.do !== 'otherApp')) fields[name] = pick(values);
    return { ...fields, ...given } as Step;
  }

  const faults = several(pick([1, 2, 3, 4]), FAULTS);
  const kinds = several<readonly Step['do'][]>(pick([5, 7, 10]), [['say'], ['say'], faults, faults, ['visit']]);
  const steps = kinds.map((some) => stepOf({ do: pick(some) }));
  for (const scene of several(pick([0, 1, 1, 2]), INTERRUPTIONS)) {
    const reader = pick(PEOPLE.slice(0, settings['open'] ? 4 : 3));
    const writer = pick(PEOPLE.slice(0, 3).filter((person) => person !== reader));
    for (const [name, value] of Object.entries(pick(scene.traits))) settings[`${name}Of${reader}`] = value;
    const say = { do: 'say', by: writer, count: 6, stays: true, ...(chance(30) && { extra: true as const }) } as const;
    const roles = { by: reader, ...(chance(70) && { whom: chance(50) ? writer : 'Bob' }) } as const;
    const [first, ...others] = pick(REACTIONS);
    const acts = [{ ...first, ...roles }, ...others.map((other) => ({ ...other, ...roles }))] as const;
    const outlines = scene.steps(say, acts, pick([300, 1_500, 2_500]));
    steps.splice(random.below(steps.length + 1), 0, ...outlines.map((one) => ({ ...argsOf(one.do), ...one })));
  }
  for (const scene of several(pick([1, 1, 2]), SCENES)) {
    const lead = pick(PEOPLE.slice(0, 3));
    Object.assign(settings, scene.settings);
    for (const [name, value] of Object.entries(pick(scene.traits))) settings[`${name}Of${lead}`] = value;
    const outlines = scene.steps(lead, lead === 'Bob' ? 'Ann' : 'Bob');
    // At most the last step has drawn manners, so that the others are sure to prepare it.
    const disturbed = chance(50) ? outlines.at(-1) : undefined;
    const drawn = outlines.map((one) => (one === disturbed ? stepOf(one) : ({ ...argsOf(one.do), ...one } as Step)));
    steps.splice(random.below(steps.length + 1), 0, ...drawn);
  }
  if (chance(35)) {
    const haste = { by: pick(cast), whom: pick(PEOPLE), burst: pick([6, 12]), stays: true } as const;
    steps.splice(random.below(steps.length + 1), 0, ...pick(SECOND_THOUGHTS).map((one) => ({ ...one, ...haste })));
  }
  for (const load of loads) steps.splice(random.below(steps.length + 1), 0, ...load.map(stepOf));
  return { seed, settings, steps };
}
