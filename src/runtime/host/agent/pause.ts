/**
 * Keeps an agent from its next event while a promise is pending or the agent restarts. One pause at a time.
 */
import type { Clock } from '../../../base/clock.ts';

/** Called for a pause that did not end by itself. */
export interface PauseEnd {
  late(): void;
  /** The agent stopped or restarted. */
  abandoned(why: Error): void;
}

export class Pause {
  readonly #clock: Clock;
  #current: { cancel(): void; readonly end: PauseEnd } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isActive(): boolean {
    return this.#current !== undefined;
  }

  /** @returns ends the pause and calls `act`; does nothing if it is over already */
  begin(delayMs: number, end: PauseEnd): (act: () => void) => void {
    const over = (act: () => void): void => {
      if (this.#current !== current) return;
      this.#current = undefined;
      current.cancel();
      act();
    };
    const current = { cancel: this.#clock.after(delayMs, () => over(() => end.late())), end };
    this.#current = current;
    return over;
  }

  abandon(why: Error): void {
    const current = this.#current;
    this.#current = undefined;
    current?.cancel();
    current?.end.abandoned(why);
  }
}
