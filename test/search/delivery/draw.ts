/**
 * The generator. Each seed turns on a few rows of each table, so that what is rare on average is common in some
 * histories (swarm testing: Groce et al., ISSTA 2012). It knows no row by name, except for a plain visit.
 */
import { seededRandom } from '../../../src/base/random.ts';
import type { Choice, History, Outline, Person, Step } from './history.ts';
import { BOUNDS, RARE_BOUNDS, type Bound } from './tables/bounds.ts';
import { canMeet, UNUSUAL } from './tables/features.ts';
import { MANNERS } from './tables/manners.ts';
import { withPowerCuts } from './tables/power.ts';
import { LAST_SETTINGS, SETTINGS } from './tables/settings.ts';
import { KINDS, STEPS, type StepName } from './tables/steps.ts';

type Row = Pick<Choice, 'values'> & Partial<Choice & Pick<Bound, 'load' | 'sureLoad' | 'turn'>>;

/** Faults often need several steps at one device, so most casts have a lead. */
const CASTS: readonly (readonly Person[])[] = [
  ['Ann', 'Ann', 'Bob', 'Cat', 'Dan'],
  ['Ann', 'Ann', 'Ann', 'Ann', 'Ann', 'Bob', 'Cat'],
  ['Ann', 'Ann', 'Bob'],
  ['Ann', 'Ann', 'Cat'],
  ['Ann', 'Bob', 'Bob', 'Cat'],
];

/** Two rare rows would hardly ever meet, so some seeds are crowded: each row has at least this chance there. */
const CROWDED = { every: 8, settingPercent: 35, mannerPercent: 55, boundPercent: 30, faultPercent: 45 };

/** Small bounds end many duties early by an excuse, so a third of the seeds have none, and no rare fault. */
export const isPlain = (seed: number): boolean => seed % 3 === 0;

/**
 * @param leftOut rows that are not drawn, which changes what the seed draws
 * @param given settings that the history has in any case
 */
export function draw(seed: number, leftOut: readonly string[] = [], given: History['settings'] = {}): History {
  const without = isPlain(seed) ? [...leftOut, ...UNUSUAL] : leftOut;
  const random = seededRandom(`search ${seed}`);
  const pick = <T>(all: readonly T[]): T => all[random.below(all.length)] as T;
  const several = <T>(length: number, all: readonly T[]): T[] => Array.from({ length }, () => pick(all));
  const crowd = isCrowded(seed) ? CROWDED : undefined;
  const settings: Record<string, unknown> = { ...given };
  const fits = (name: string): boolean =>
    !without.includes(name) && Object.keys(settings).every((other) => !(other in SETTINGS) || canMeet(name, other));
  const has = (name: string, percent: number): boolean => random.below(100) < percent && fits(name);

  for (const [name, { percent, crowdedPercent, values }] of Object.entries<Choice>(SETTINGS))
    if (has(name, (crowd && crowdedPercent) ?? Math.max(percent, crowd?.settingPercent ?? 0)))
      settings[name] = pick(values);
  const smallPercent = crowd ? 0 : pick([0, 20, 60, 90]);
  const bounds = Object.entries(BOUNDS).filter(([name]) => !(name in RARE_BOUNDS) && has(name, smallPercent));
  for (const [name, { values }] of bounds) settings[name] = pick(values);

  const names = (Object.keys(STEPS) as StepName[]).filter(fits);
  const weighted = names.flatMap((name) => Array<StepName>(STEPS[name].weight ?? 1).fill(name));
  const isWrite = (name: StepName): boolean => STEPS[name].needs === 'write';
  const writes = several(pick([1, 2, 3, 4]), weighted.filter(isWrite));
  const faults = crowd
    ? names.filter((name) => !isWrite(name) && has(name, crowd.faultPercent))
    : several(
        pick([2, 3, 4, 4, 4, 4]),
        weighted.filter((name) => !isWrite(name)),
      );
  const manners = Object.entries<Choice>(MANNERS)
    .filter(([name, { percent }]) => has(name, Math.max(percent, crowd?.mannerPercent ?? 0)))
    .map(([name, { values }]) => ({ name, values, percent: pick([20, 35, 60]) }));
  const cast = pick(CASTS);

  function stepOf(given: Outline): Step {
    const { args = {}, needs } = KINDS[given.do];
    const fields: Record<string, unknown> = { do: given.do, by: undefined, device: random.below(2) };
    for (const [name, values] of Object.entries<readonly unknown[]>(args)) fields[name] = pick(values);
    for (const { name, values, percent } of needs === 'nothing' ? [] : manners)
      if (has(name, percent)) fields[name] = pick(values);
    return { ...fields, by: pick(cast), ...given };
  }

  const kinds = crowd
    ? names.filter(isWrite).map((name) => [name])
    : several(pick([6, 10, 14]), [writes, writes, writes, faults, faults, ['visit' as const]]);
  const steps = kinds.map((some) => stepOf({ do: pick(some) }));
  const loads = several(Math.ceil(bounds.length / 5), bounds).map(([, { load }]) => load);
  for (const outlines of [...faults.map((name) => [{ do: name }]), ...loads])
    steps.splice(random.below(steps.length + 1), 0, ...outlines.map(stepOf));
  const rows = { ...LAST_SETTINGS, ...(crowd ? BOUNDS : smallPercent > 0 && RARE_BOUNDS) };
  const history = withRows({ seed, settings, steps }, rows, fits);
  return fits('powerCuts') ? withPowerCuts(history) : history;
}

const isCrowded = (seed: number): boolean => seed % CROWDED.every === 0 && !isPlain(seed);
const turnOf = (load: readonly Outline[]): number => Math.max(0, ...load.map((step) => KINDS[step.do].turn ?? 0));

/** Each of these rows has a random stream of its own, so a further one changes no other choice of a seed. */
function withRows(history: History, rows: Readonly<Record<string, Row>>, fits: (name: string) => boolean): History {
  const { seed } = history;
  const settings: Record<string, unknown> = { ...history.settings };
  const blocks = history.steps.map((step): readonly Outline[] => [step]);
  const sureLoads = new Map<readonly Outline[], number>();
  for (const [name, row] of Object.entries(rows)) {
    const { percent = 0, values, requires, load = [], sureLoad = load } = row;
    const random = seededRandom(`search ${seed} ${name}`);
    const chance = isCrowded(seed) ? (row.crowdedPercent ?? Math.max(percent, CROWDED.boundPercent)) : percent;
    const isExcluded = row.excludes?.some((other) => other in settings) === true;
    if (random.below(100) >= chance || !fits(name) || isExcluded || (requires && !(requires in settings))) continue;
    settings[name] = values[random.below(values.length)];
    if (isCrowded(seed)) sureLoads.set(sureLoad, row.turn ?? turnOf(sureLoad));
    else if (!blocks.includes(load)) blocks.splice(random.below(blocks.length + 1), 0, load);
  }
  const inTurn = (turn: number) => [...sureLoads.keys()].filter((load) => sureLoads.get(load) === turn);
  const steps = [inTurn(0), inTurn(1), blocks, inTurn(2), inTurn(3)].flat(2);
  return { seed, settings, steps: steps.map((step) => ({ ...step, by: step.by ?? 'Ann' })) };
}
