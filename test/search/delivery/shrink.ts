/** Leaves out steps, fields, settings and bounds for as long as the same promise breaks. What stays names the fault. */
import { printed, type History, type Step } from './history.ts';
import type { Outcome } from './run.ts';

const MAX_RUNS = 1_500;
/** A longer history is worth the costly passes. */
const FEW_STEPS = 6;
const OTHER_SEEDS = [1, 2, 3];

type Run = (history: History) => Promise<Outcome>;

const omit = <T extends object>(fields: T, names: readonly string[]): T =>
  Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name))) as T;
const fieldsOf = (step: Step): string[] => Object.keys(omit(step, ['do', 'by']));

/** Tries to drop all parts, and else each half in the same way. */
async function bisect<T>(parts: readonly T[], drop: (some: readonly T[]) => Promise<boolean>): Promise<void> {
  if (parts.length === 0 || (await drop(parts)) || parts.length === 1) return;
  await bisect(parts.slice(parts.length >> 1), drop);
  await bisect(parts.slice(0, parts.length >> 1), drop);
}

class Shrinker {
  best: Outcome;
  readonly #run: Run;
  readonly #tried = new Set<string>();

  constructor(failing: Outcome, run: Run) {
    this.best = failing;
    this.#run = run;
  }

  get steps(): readonly Step[] {
    return this.best.history.steps;
  }

  /** These go at once, which makes the further runs of a long history cheap. */
  async dropIdleParts(): Promise<void> {
    await this.#attempt({ steps: this.steps.slice(0, this.best.stepsTaken) });
    const { history, features } = this.best;
    await this.#attempt({ settings: omit(history.settings, Object.keys(omit(history.settings, features))) });
  }

  /** Delta debugging (Zeller and Hildebrandt, 2002): long stretches go before any short one is tried. */
  async dropStretches(shortest: number): Promise<void> {
    for (let length = this.steps.length; length >= shortest; length >>= 1)
      for (let end = this.steps.length; end > 0; end -= length) {
        const start = Math.max(0, end - length);
        await this.#attempt({ steps: this.steps.toSpliced(start, end - start) });
      }
  }

  dropSettings(): Promise<void> {
    const { settings } = this.best.history;
    // The core has no relay, so its history would fail for another reason without these two.
    return bisect(Object.keys(omit(settings, settings.core ? ['core', 'noOutbox'] : [])), (names) =>
      this.#attempt({ settings: omit(this.best.history.settings, names) }),
    );
  }

  async dropFields(): Promise<void> {
    await bisect([...new Set(this.steps.flatMap(fieldsOf))], (names) =>
      this.#attempt({ steps: this.steps.map((step) => omit(step, names)) }),
    );
    for (const [at, step] of this.steps.entries())
      await bisect(fieldsOf(step), (names) =>
        this.#attempt({ steps: this.steps.map((one, index) => (index === at ? omit(one, names) : one)) }),
      );
  }

  /** Most changes of trust undo themselves when they are taken again, so neither can go alone. */
  async dropPair(): Promise<boolean> {
    for (const [at, step] of this.steps.entries()) {
      const next = this.steps.findIndex((other, index) => index > at && other.do === step.do);
      if (next >= 0 && (await this.#attempt({ steps: this.steps.toSpliced(next, 1).toSpliced(at, 1) }))) return true;
    }
    return false;
  }

  /** A step can be needed only because it shifts the random choices of the nodes. */
  async dropUnderOtherSeed(): Promise<boolean> {
    for (const seed of OTHER_SEEDS)
      for (const at of this.steps.keys())
        if (await this.#attempt({ seed, steps: this.steps.toSpliced(at, 1) })) return true;
    return false;
  }

  async #attempt(change: Partial<History>): Promise<boolean> {
    const history = { ...this.best.history, ...change };
    const text = printed(history);
    if (this.#tried.has(text) || this.#tried.size >= MAX_RUNS) return false;
    this.#tried.add(text);
    const next = await this.#run(history);
    if (next.violation?.promise === this.best.violation?.promise) this.best = next;
    return this.best === next;
  }
}

export async function shrink(failing: Outcome, run: Run): Promise<Outcome> {
  const shrinker = new Shrinker(failing, run);
  await shrinker.dropIdleParts();
  await shrinker.dropStretches(FEW_STEPS);
  // A part can become needless once another has gone.
  for (;;) {
    const before = shrinker.best;
    await shrinker.dropIdleParts();
    await shrinker.dropStretches(1);
    await shrinker.dropSettings();
    await shrinker.dropFields();
    if (shrinker.best !== before || (await shrinker.dropPair())) continue;
    if (shrinker.steps.length <= FEW_STEPS || !(await shrinker.dropUnderOtherSeed())) return shrinker.best;
  }
}
