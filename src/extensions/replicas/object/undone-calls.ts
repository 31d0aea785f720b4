/** The calls that have thrown, and that a replay leaves out. An object has no undo, so it is rebuilt without them. */
import { save, type Bowl, type Effect } from '../../../base/agent.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { CallPosition } from './call-codec.ts';
import type { Checkpoint } from './replica-log.ts';

/**
 * Without `snapshot`, each failed call costs a replay of the calls before it. Past this sum, which depends only on the
 * log, a failed call keeps its partial effects.
 */
export const UNDO_BUDGET: { readonly calls: number; readonly perCall: number } = { calls: 2 ** 22, perCall: 64 };
export const OVER_BUDGET = 'Too many calls fail to take them all back. Add `snapshot`.';
/** Set once this device has published `UNDONE_MARK`. */
const TOLD = '/object/undone';

export class UndoneCalls {
  /** Whether a call has kept its effects in the current pass of a replay, or since. */
  isOverBudget = false;
  readonly #hasSnapshot: boolean;
  /** A failure holds while the same number of calls precede it. Whoever removes calls must {@link forget}. */
  readonly #known = new Map<string, { readonly before: number; readonly thrown: unknown }>();
  /** As of the last applied call: the authors whose latest call is not atomic, and whether a call was left out. */
  #earlierAuthors = new Set<PeerId>();
  #hasLeftOut = false;
  #cost = 0;
  #notice: 'none' | 'due' | 'taken' = 'none';

  constructor(hasSnapshot: boolean) {
    this.#hasSnapshot = hasSnapshot;
  }

  /** The fields of a checkpoint from which {@link beginPass} goes on. */
  get saved(): Pick<Checkpoint, 'earlierAuthors' | 'hasLeftOut'> {
    return {
      ...(this.#earlierAuthors.size > 0 && { earlierAuthors: [...this.#earlierAuthors] }),
      ...(this.#hasLeftOut && { hasLeftOut: true }),
    };
  }

  /** The fields of the app's status. */
  get flags(): { readonly outdatedAuthors?: readonly PeerId[] } {
    return this.#hasLeftOut && this.#earlierAuthors.size > 0 ? { outdatedAuthors: [...this.#earlierAuthors] } : {};
  }

  noteAuthor(by: PeerId, isAtomic: boolean): void {
    if (isAtomic) this.#earlierAuthors.delete(by);
    else this.#earlierAuthors.add(by);
  }

  beginPass(base: Checkpoint | undefined): void {
    this.#earlierAuthors = new Set(base?.earlierAuthors);
    this.#hasLeftOut = base?.hasLeftOut === true;
    this.#cost = 0;
    this.isOverBudget = false;
  }

  /** @param before the number of calls that sort before the failed one */
  affords(before: number): boolean {
    return this.#hasSnapshot || this.#cost <= UNDO_BUDGET.calls + UNDO_BUDGET.perCall * before;
  }

  add({ id }: CallPosition, before: number, thrown: unknown): void {
    this.#known.set(id, { before, thrown });
  }

  /** Charges the budget for a call that is known to throw here. `undefined` if the call has to run. */
  skip({ id }: CallPosition, before: number): { readonly thrown: unknown } | undefined {
    const known = this.#known.get(id);
    if (known?.before !== before || !this.affords(before)) return undefined;
    this.#cost += before;
    this.#hasLeftOut = true;
    return known;
  }

  forget(): void {
    this.#known.clear();
  }

  noteOwn(): void {
    if (this.#notice === 'none') this.#notice = 'due';
  }

  /**
   * Release 0.12 keeps the partial effects of a call, so the call's author tells it that its state differs.
   * @returns the effect to commit with `UNDONE_MARK`, once in a run, if that is yet to be published
   */
  takeNotice({ saved }: Bowl): Effect | undefined {
    if (this.#notice !== 'due') return undefined;
    this.#notice = 'taken';
    return saved.has(TOLD) ? undefined : save(TOLD, true);
  }
}
