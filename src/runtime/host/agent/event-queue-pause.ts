/**
 * Suspends an agent's event queue, with a timeout, while a handler's promise is pending or the agent restarts. At most
 * one pause is active.
 */
import type { Clock } from '../../../base/clock.ts';

/** Callbacks for a pause that does not end normally. `late` is called on timeout. */
export interface PauseEnd {
  /** See {@link EventQueuePause.yields}. */
  readonly yields?: boolean;
  late(): void;
  /** The agent stopped or restarted during the pause. */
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

  /** Whether a publication that precedes a change of trust may pass, which runs no handler of the agent. */
  get yields(): boolean {
    return this.#current?.end.yields === true;
  }

  /** @returns a function that ends the pause and calls `act`, or does nothing if the pause is already over */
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
