/**
 * Suspends an agent's event queue, with a timeout, while a handler's promise is pending or the agent restarts. At most
 * one pause is active.
 */
import type { Clock } from '../../../base/clock.ts';

/**
 * An agent's event queue is paused while a handler's promise is pending or the agent restarts. These callbacks report
 * that such a pause has timed out (`late`) or was cut short (`abandoned`).
 */
export interface PauseEnd {
  late(): void;
  /**
   * Called if the agent stops or restarts while its event queue is paused, for example to wait for a handler's promise.
   */
  abandoned(why: Error): void;
}

export class EventQueuePause {
  readonly #clock: Clock;
  #current: { cancel(): void; arm(): () => void; readonly end: PauseEnd } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isActive(): boolean {
    return this.#current !== undefined;
  }

  /**
   * Pauses the agent's event queue, for `delayMs` at most.
   * @returns a function that ends the pause and calls its argument, or does nothing if the pause is already over
   */
  begin(delayMs: number, end: PauseEnd): (act: () => void) => void {
    const over = (act: () => void): void => {
      if (this.#current !== current) return;
      this.#current = undefined;
      current.cancel();
      act();
    };
    const arm = (): (() => void) => this.#clock.after(delayMs, () => over(() => end.late()));
    const current = { cancel: arm(), arm, end };
    this.#current = current;
    return over;
  }

  /** Starts the timeout of the current pause anew. */
  renew(): void {
    if (this.#current === undefined) return;
    this.#current.cancel();
    this.#current.cancel = this.#current.arm();
  }

  abandon(why: Error): void {
    const current = this.#current;
    this.#current = undefined;
    current?.cancel();
    current?.end.abandoned(why);
  }
}
