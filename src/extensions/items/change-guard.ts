/**
 * Notices a change of the item core that an exception has cut short. A complete change can wait for the next commit, as
 * it does when the app's handler throws. Half of one must never reach the disk.
 */
import type { WrapperHost } from '../../base/wrapper-host.ts';

export class ChangeGuard {
  readonly #host: WrapperHost;
  #fault: { readonly error: unknown } | undefined;

  constructor(host: WrapperHost) {
    this.#host = host;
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
      this.#host.markDirty();
      throw error;
    }
  }
}
