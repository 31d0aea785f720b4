/** Histories in which friends with outboxes visit for a moment, and rarely meet. See docs/internals/simulator.md. */
import { seededRandom, type Random } from '../../../../../src/base/random.ts';
import type { History, Options, Step } from '../history.ts';
import { offersAt } from './offer-checker.ts';
import { FAULTS, STEPS, type Name, type VisitStep } from './steps.ts';
import { STAY_MS, Town } from './town.ts';
import { LABEL } from './trust-log.ts';
import type { Visitor } from './visitor.ts';

export const FIRST_VISIT_SEED = 100_000_000;
export const hasVisits = (seed: number): boolean => seed >= FIRST_VISIT_SEED && seed < 2 * FIRST_VISIT_SEED;

type Weights = Partial<Record<Name, number>>;

const PEOPLE = ['Ann', 'Bob', 'Cat', 'Dan', 'Eve'];
const VISITS = 22;
const USUAL: Weights = {
  say: 8,
  offer: 5,
  withdraw: 2,
  answer: 4,
  addToList: 2,
  configure: 2,
  label: 1,
  befriend: 0.3,
};
/** The last digit of a seed picks the steps that come on top of the usual ones. */
const THEMES: readonly Weights[] = [
  {},
  { configure: 8, label: 10, offer: 8, part: 2, befriend: 1 },
  { block: 4, part: 1, configure: 3, hide: 2 },
  { link: 3, remove: 1, part: 0.5 },
  { crashAtWrite: 5, switchRelay: 1.5 },
  { absence: 1.5 },
  { say: 20, offer: 10 },
  { resetRelay: 1.5, backUpRelay: 2, configure: 4, label: 2 },
  { lie: 3, configure: 4, label: 2 },
  { copyDisk: 3, putCopyBack: 2, link: 1 },
];
/** The relay of this theme has room for a few large messages of each device. */
const FULL_THEME = 6;

export async function runVisits(seed: number, given: readonly Step[] | undefined, options: Options): Promise<History> {
  const town = new Town(seed, options.ignored ?? []);
  if (options.isLogged === true) town.logged = [];
  const steps: VisitStep[] = [];
  for (const step of (given as readonly VisitStep[] | undefined) ?? new Drawing(town).steps()) {
    const [name, args, pauseMs = 0] = step;
    town.step += 1;
    town.logged?.push(JSON.stringify(step));
    if ((await STEPS[name](town, args as never)) === false) continue;
    steps.push(step);
    town.count(`${name in FAULTS ? 'fault' : 'step'}.${name}`);
    await town.pass(pauseMs);
    if (town.violation !== undefined) break;
  }
  town.trace.add(town.wires.traffic.bytes);
  const { violation, counts, logged: lines = [] } = town;
  return { seed, steps: steps as never, violation, trace: String(town.trace), counts, members: new Set(), lines };
}

/** Each step is drawn when the one before it has run. */
class Drawing {
  readonly #town: Town;
  readonly #random: Random;
  readonly #weights: readonly (readonly [Name, number])[];
  readonly #isFull: boolean;
  #numbers = 0;

  constructor(town: Town) {
    this.#town = town;
    this.#random = seededRandom(`visits ${town.seed}`);
    // In one history of three, two themes cross.
    const themes = [town.seed % THEMES.length, ...(this.#oneIn(3) ? [this.#random.below(THEMES.length)] : [])];
    this.#isFull = themes.includes(FULL_THEME);
    this.#weights = [USUAL, ...themes.map((theme) => THEMES[theme]!)].flatMap(Object.entries) as never;
  }

  *steps(): Iterable<VisitStep> {
    const town = this.#town;
    const people = PEOPLE.slice(0, this.#pick([3, 4, 4, 5]));
    const meetsOneIn = this.#pick([3, 8, 1_000]);
    for (const relay of this.#oneIn(6) ? ['Ray', 'Roy'] : ['Ray'])
      yield ['addRelay', { relay, ...(this.#isFull && { quotaBytes: 65_536 }) }];
    for (const device of people) yield ['add', { device }];
    for (const [at, by] of people.entries())
      for (const whom of people.slice(at + 1).filter((_, gap) => gap === 0 || this.#oneIn(4))) {
        yield ['befriend', { by, whom, together: !this.#oneIn(4) }];
        yield* [by, whom].map((label): VisitStep => ['leave', { by: label }]);
      }
    for (let visit = 0; visit < VISITS; visit += 1) {
      for (const { label: by } of town.online.filter(() => !this.#oneIn(meetsOneIn)))
        yield [this.#oneIn(4) ? 'kill' : 'leave', { by }];
      yield ['come', { by: this.#pick(town.visitors).label }, this.#pause()];
      for (let left = this.#random.below(4); left > 0 && town.online.length > 0; left -= 1)
        yield this.#step(this.#name(), this.#pick(town.online));
    }
    yield ['settle', { staysFull: this.#oneIn(2) }];
  }

  #step(name: Name, device: Visitor): VisitStep {
    const town = this.#town;
    const [by, n] = [device.label, (this.#numbers += 1)];
    const bytes = this.#pick(this.#isFull ? [0, 900, 9_000, 30_000] : [0, 0, 0, 2_000]);
    const whom = this.#pick(town.visitors.filter((other) => other !== device)).label;
    const relay = this.#pick(town.relays).label;
    const replies = device.app.replies().map(({ data }) => data.text);
    const away = { by: this.#pick(town.visitors).label };
    const args: Partial<Record<Name, () => object>> = {
      say: () => ({ by, n, bytes }),
      offer: () => ({ by, id: this.#random.below(2), n, bytes }),
      withdraw: () => ({ by, id: this.#random.below(2) }),
      answer: () => ({ by, n, to: this.#pick([...offersAt(device).map(({ data }) => data.id), ...replies]) }),
      hide: () => ({ by, id: this.#pick(offersAt(device).map(({ data }) => data.id)) }),
      addToList: () => ({ by, n }),
      configure: () => ({
        by,
        [this.#pick(['tell', 'hear'])]: this.#pick(['mutuals', 'mutuals', 'targets', { label: LABEL }]),
      }),
      befriend: () => ({ by, whom: this.#pick(town.visitors.filter(({ person }) => person !== device.person)).label }),
      link: () => ({ by, device: `${device.person}2` }),
      remove: () => ({ by, whom: by === device.person ? `${by}2` : device.person }),
      crashAtWrite: () => ({ by, writes: 1 + this.#random.below(6), isWritten: this.#oneIn(2) }),
      absence: () => ({ days: this.#pick([1, 6, 20, 40]) }),
      copyDisk: () => away,
      putCopyBack: () => away,
      switchRelay: () => ({ relay }),
      backUpRelay: () => ({ relay }),
      resetRelay: () => ({ relay, toBackup: this.#oneIn(2) }),
      lie: () => ({ relay, ...(!this.#oneIn(3) && { lie: this.#pick(['replay', 'replay', 'withhold', 'garble']) }) }),
    };
    return [name, args[name]?.() ?? { by, whom }, this.#pause()] as VisitStep;
  }

  #name(): Name {
    const total = this.#weights.reduce((sum, [, weight]) => sum + weight, 0);
    let left = (this.#random.below(2 ** 30) / 2 ** 30) * total;
    return this.#weights.find(([, weight]) => (left -= weight) < 0)![0];
  }

  #pause(): number {
    return this.#pick([0, 150, 500, STAY_MS, STAY_MS, STAY_MS]);
  }

  #oneIn(count: number): boolean {
    return this.#random.below(count) === 0;
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(Math.max(1, items.length))]!;
  }
}
