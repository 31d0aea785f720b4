/** The timers of one agent: one per wire, restored at start. */
import type { Clock } from '../../../base/clock.ts';
import { isReserved } from '../../../marks/reserved-paths.ts';
import type { TimerChange } from '../../../store/store.ts';

/** Calls `fire(wire)` when a timer is due. */
export class Timers {
  readonly #clock: Clock;
  readonly #fire: (wire: string) => void;
  readonly #waiting = new Map<string, { readonly atMs: number; readonly cancel: () => void }>();
  /** The wires of timers that have fired, and whose event the agent has not handled yet. */
  readonly #due = new Set<string>();
  #size = 0;

  constructor(clock: Clock, fire: (wire: string) => void) {
    this.#clock = clock;
    this.#fire = fire;
  }

  /** The number of waiting timers, without those on reserved wires: wrappers bound their own. */
  get size(): number {
    return this.#size;
  }

  /** All waiting timers, as changes to write to the journal. */
  get changes(): readonly TimerChange[] {
    return [...this.#waiting].map(([wire, { atMs }]) => ({ wire, atMs }));
  }

  /**
   * Whether setting a timer on this wire would add to the agent's count of timers. Replacing a timer does not, nor does
   * a timer on a wire that is reserved for wrappers such as `withGossip`.
   */
  isNew(wire: string): boolean {
    return !isReserved(wire) && !this.#waiting.has(wire);
  }

  /**
   * Sets or replaces a timer, even one that fired but has not woken the agent.
   * @param atMs ms since 1970; `undefined` cancels
   */
  set(wire: string, atMs: number | undefined): void {
    this.#waiting.get(wire)?.cancel();
    this.#drop(wire);
    this.#due.delete(wire);
    if (atMs === undefined) return;
    const cancel = this.#clock.after(Math.max(0, atMs - this.#clock.now()), () => {
      this.#drop(wire);
      this.#due.add(wire);
      this.#fire(wire);
    });
    if (this.isNew(wire)) this.#size += 1;
    this.#waiting.set(wire, { atMs, cancel });
  }

  /** Marks a timer that was overdue when the process started. Call {@link fire} for it afterwards. */
  markDue(wire: string): void {
    this.#due.add(wire);
  }

  fire(wire: string): void {
    this.#fire(wire);
  }

  /**
   * Consumes a timer that has fired, just before the agent's `onWake` runs.
   * @returns `false` if the timer was replaced or cancelled since it fired, so that the agent must not be woken
   */
  wake(wire: string): boolean {
    return this.#due.delete(wire);
  }

  cancelAll(): void {
    for (const { cancel } of this.#waiting.values()) cancel();
    this.#waiting.clear();
    this.#due.clear();
    this.#size = 0;
  }

  #drop(wire: string): void {
    if (this.#waiting.delete(wire) && !isReserved(wire)) this.#size -= 1;
  }
}
