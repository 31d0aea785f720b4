/** Draws the steps of a history from its seed. Each step is drawn when the one before it has run. */
import { seededRandom, type Random } from '../../../../../src/base/random.ts';
import type { Name, VisitStep } from './all-steps.ts';
import { offersAt } from './offer-checker.ts';
import { STAY_MS, type Town } from './town.ts';
import { LABEL } from './trust-log.ts';
import type { Visitor } from './visitor.ts';

export type Weights = Partial<Record<Name, number>>;

export abstract class Drawing {
  protected readonly town: Town;
  protected readonly random: Random;
  #numbers = 0;

  constructor(town: Town) {
    this.town = town;
    this.random = seededRandom(`visits ${town.seed}`);
  }

  abstract steps(): Iterable<VisitStep>;

  /** The first of `count` numbers that no step has had. */
  protected number(count = 1): number {
    this.#numbers += count;
    return this.#numbers - count + 1;
  }

  protected step(name: Name, device: Visitor, sizes = [0, 0, 0, 2_000]): VisitStep {
    const town = this.town;
    const [by, n] = [device.label, this.number()];
    const bytes = this.pick(sizes);
    const whom = this.pick(town.visitors.filter((other) => other !== device)).label;
    const relay = this.pick(town.relays).label;
    const replies = device.app.replies().map(({ data }) => data.text);
    const away = { by: this.pick(town.visitors).label };
    const args: Partial<Record<Name, () => object>> = {
      say: () => ({ by, n, bytes }),
      offer: () => ({ by, id: this.random.below(2), n, bytes }),
      withdraw: () => ({ by, id: this.random.below(2) }),
      answer: () => ({ by, n, to: this.pick([...offersAt(device).map(({ data }) => data.id), ...replies]) }),
      hide: () => ({ by, id: this.pick(offersAt(device).map(({ data }) => data.id)) }),
      addToList: () => ({ by, n }),
      configure: () => ({
        by,
        [this.pick(['tell', 'hear'])]: this.pick(['mutuals', 'mutuals', 'targets', { label: LABEL }]),
      }),
      befriend: () => ({ by, whom: this.pick(town.visitors.filter(({ person }) => person !== device.person)).label }),
      link: () => ({ by, device: `${device.person}2` }),
      remove: () => ({ by, whom: by === device.person ? `${by}2` : device.person }),
      crashAtWrite: () => ({ by, writes: 1 + this.random.below(6), isWritten: this.oneIn(2) }),
      absence: () => ({ days: this.pick([1, 6, 20, 40]) }),
      copyDisk: () => away,
      putCopyBack: () => away,
      switchRelay: () => ({ relay }),
      backUpRelay: () => ({ relay }),
      resetRelay: () => ({ relay, toBackup: this.oneIn(2) }),
      lie: () => ({ relay, ...(!this.oneIn(3) && { lie: this.pick(['replay', 'replay', 'withhold', 'garble']) }) }),
    };
    return [name, args[name]?.() ?? { by, whom }, this.pause()] as VisitStep;
  }

  protected name(...tables: readonly Weights[]): Name {
    const weights = tables.flatMap(Object.entries) as [Name, number][];
    const total = weights.reduce((sum, [, weight]) => sum + weight, 0);
    let left = (this.random.below(2 ** 30) / 2 ** 30) * total;
    return weights.find(([, weight]) => (left -= weight) < 0)![0];
  }

  protected pause(): number {
    return this.pick([0, 150, 500, STAY_MS, STAY_MS, STAY_MS]);
  }

  protected oneIn(count: number): boolean {
    return this.random.below(count) === 0;
  }

  protected pick<T>(items: readonly T[]): T {
    return items[this.random.below(Math.max(1, items.length))]!;
  }
}
