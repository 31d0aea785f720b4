/**
 * The local clock may hide, and only a confirmed clock may delete. A handshake confirms it, since that fails between
 * clocks that differ by two days. A start, or a jump of the system's clock, ends the confirmation.
 */
import { isVirtual, processClock, systemClock, type Clock } from './clock.ts';
import { DELETION_LAG_MS, type ConfirmedTime } from './confirmed-time.ts';

/** A smaller step ahead, such as one by NTP, deletes little before its time (our choice). */
const JUMP_MS = 3_600_000;

export class ConfirmedClock implements Clock {
  readonly isVirtual: boolean;
  readonly #clock: Clock;
  readonly #listeners = new Set<() => void>();
  /** The wall clock's lead over the process's at the latest handshake. */
  #confirmedLeadMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.isVirtual = isVirtual(clock);
  }

  readonly now = (): number => this.#clock.now();
  readonly after: Clock['after'] = (delayMs, run) => this.#clock.after(delayMs, run);

  /** How far the clock has jumped ahead since the latest handshake. `Infinity` before the first. */
  get doubtMs(): number {
    const jumpMs = this.#leadMs - this.#confirmedLeadMs;
    return jumpMs < JUMP_MS ? 0 : jumpMs;
  }

  confirm(): void {
    const wasInDoubt = this.doubtMs > 0;
    this.#confirmedLeadMs = this.#leadMs;
    if (wasInDoubt) for (const listener of [...this.#listeners]) listener();
  }

  follow(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** A clock that the program gives also runs the timers, so nothing tells its jumps from the passing of time. */
  get #leadMs(): number {
    return this.#clock === systemClock ? this.now() - processClock.now() : 0;
  }
}

export function isConfirmed(clock: Clock | undefined): boolean {
  return !(clock instanceof ConfirmedClock) || clock.doubtMs === 0;
}

/** The time by which data may be deleted. */
export function confirmedNow(clock: Clock): ConfirmedTime {
  return Math.max(0, clock.now() - lagOf(clock)) as ConfirmedTime;
}

/** The local time at which {@link confirmedNow} reaches this one, unless a handshake comes first. */
export function localTimeOf(clock: Clock, confirmedMs: number): number {
  return confirmedMs + lagOf(clock);
}

function lagOf(clock: Clock): number {
  return clock instanceof ConfirmedClock ? clock.doubtMs + DELETION_LAG_MS : 0;
}

/** Calls back whenever a handshake ends a doubt. @returns a function that stops that */
export function onConfirmed(clock: Clock | undefined, listener: () => void): (() => void) | undefined {
  return clock instanceof ConfirmedClock ? clock.follow(listener) : undefined;
}
