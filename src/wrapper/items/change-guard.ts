/**
 * Notices a change of the item core that an exception has cut short. A complete change can wait for the next commit, as
 * it does when the app's handler throws. Half of one must never reach the disk.
 */
import type { Bowl } from '../../base/agent.ts';

export class ChangeGuard {
  readonly #markDirty: Bowl['markDirty'];
  #fault: { readonly error: unknown } | undefined;

  constructor({ markDirty }: Pick<Bowl, 'markDirty'>) {
    this.#markDirty = markDirty;
  }

  get isBroken(): boolean {
    return this.#fault !== undefined;
  }

  /**
   * After one change has thrown, each further one does, since a `peek` has no event that could fail.
   * @param change runs no code of the app
   */
  run<Result>(change: () => Result): Result {
    try {
      if (this.#fault !== undefined) throw this.#fault.error;
      return change();
    } catch (error) {
      this.#fault = { error };
      this.#markDirty?.();
      throw error;
    }
  }
}
