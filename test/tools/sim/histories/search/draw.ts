/**
 * The generator. Each seed turns on a few rows of each table, so that what is rare on average is common in some
 * histories (swarm testing: Groce et al., ISSTA 2012). It knows no row by name, except for a plain visit.
 */
import { seededRandom } from '../../../../../src/base/random.ts';
import type { Choice, History, Outline, Person, Step } from './history.ts';
import { BOUNDS } from './tables/bounds.ts';
import { COUNT_BOUNDS } from './tables/count-bounds.ts';
import { canMeet } from './tables/features.ts';
import { MANNERS } from './tables/manners.ts';
import { LAST_SETTINGS, SETTINGS } from './tables/settings.ts';
import { STEPS, type StepName } from './tables/steps.ts';

/** Faults often need several steps at one device, so most casts have a lead. */
const CASTS: readonly (readonly Person[])[] = [
  ['Ann', 'Ann', 'Bob', 'Cat', 'Dan'],
  ['Ann', 'Ann', 'Ann', 'Ann', 'Ann', 'Bob', 'Cat'],
  ['Ann', 'Ann', 'Bob'],
  ['Ann', 'Ann', 'Cat'],
  ['Ann', 'Bob', 'Bob', 'Cat'],
];

/** @param without rows that are left out, which changes what the seed draws */
export function draw(seed: number, without: readonly string[] = []): History {
  const random = seededRandom(`search ${seed}`);
  const pick = <T>(all: readonly T[]): T => all[random.below(all.length)] as T;
  const several = <T>(length: number, all: readonly T[]): T[] => Array.from({ length }, () => pick(all));
  const settings: Record<string, unknown> = {};
  const fits = (name: string): boolean =>
    !without.includes(name) && Object.keys(settings).every((other) => !(other in SETTINGS) || canMeet(name, other));
  const has = (name: string, percent: number): boolean => random.below(100) < percent && fits(name);

  for (const [name, { percent, values }] of Object.entries<Choice>(SETTINGS))
    if (has(name, percent)) settings[name] = pick(values);
  const smallPercent = pick([0, 20, 60, 90]);
  const bounds = Object.entries(BOUNDS).filter(([name]) => !(name in COUNT_BOUNDS) && has(name, smallPercent));
  for (const [name, { values }] of bounds) settings[name] = pick(values);

  const names = (Object.keys(STEPS) as StepName[]).filter(fits);
  const weighted = names.flatMap((name) => Array<StepName>(STEPS[name].weight ?? 1).fill(name));
  const isWrite = (name: StepName): boolean => STEPS[name].needs === 'write';
  const writes = several(pick([1, 2, 3, 4]), weighted.filter(isWrite));
  const faults = several(
    pick([2, 3, 4, 4, 4, 4]),
    weighted.filter((name) => !isWrite(name)),
  );
  const manners = Object.entries<Choice>(MANNERS)
    .filter(([name, { percent }]) => has(name, percent))
    .map(([name, { values }]) => ({ name, values, percent: pick([20, 35, 60]) }));
  const cast = pick(CASTS);

  function stepOf(given: Outline): Step {
    const { args = {}, needs } = STEPS[given.do];
    const fields: Record<string, unknown> = { do: given.do, by: undefined, device: random.below(2) };
    for (const [name, values] of Object.entries<readonly unknown[]>(args)) fields[name] = pick(values);
    for (const { name, values, percent } of needs === 'nothing' ? [] : manners)
      if (has(name, percent)) fields[name] = pick(values);
    return { ...fields, by: pick(cast), ...given };
  }

  const kinds = several(pick([6, 10, 14]), [writes, writes, writes, faults, faults, ['visit' as const]]);
  const steps = kinds.map((some) => stepOf({ do: pick(some) }));
  const loads = several(Math.ceil(bounds.length / 5), bounds).map(([, { load }]) => load);
  for (const outlines of [...faults.map((name) => [{ do: name }]), ...loads])
    steps.splice(random.below(steps.length + 1), 0, ...outlines.map(stepOf));
  return withRows({ seed, settings, steps }, { ...LAST_SETTINGS, ...(smallPercent > 0 ? COUNT_BOUNDS : {}) }, fits);
}

/** Each of these rows has a random stream of its own, so a further one changes no other choice of a seed. */
function withRows(
  history: History,
  rows: Readonly<Record<string, Choice & { readonly load?: readonly Step[] }>>,
  fits: (name: string) => boolean,
): History {
  const settings: Record<string, unknown> = { ...history.settings };
  const steps = [...history.steps];
  for (const [name, { percent, values, requires, load = [] }] of Object.entries(rows)) {
    const random = seededRandom(`search ${history.seed} ${name}`);
    if (random.below(100) >= percent || !fits(name) || (requires && !(requires in settings))) continue;
    settings[name] = values[random.below(values.length)];
    steps.splice(random.below(steps.length + 1), 0, ...load);
  }
  return { ...history, settings, steps };
}
