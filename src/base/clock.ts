/** The clock abstraction: a node's only source of time and timers. Tests and the simulator inject their own. */
import { onWake } from '#platform';

/** Wall time and timers. @category Advanced */
export interface Clock {
  /** Wall clock, ms since 1970. */
  now(): number;
  /**
   * Calls `run` once, `delayMs` from now or a little later. Returns a function that cancels the timer, and that is safe
   * to call twice.
   */
  after(delayMs: number, run: () => void): () => void;
}

/** A simulation's clock, which never goes back. It runs the timers of links too, since it would outrun real ones. */
export interface VirtualClock extends Clock {
  readonly isVirtual: true;
}

export function isVirtual(clock: Clock): clock is VirtualClock {
  return 'isVirtual' in clock && clock.isVirtual === true;
}

/** The longest delay of a Node timer. Longer ones would fire at once. */
const MAX_DELAY_MS = 2 ** 31 - 1;

/** Delays up to this length end before a wake from sleep would be detected, so they do not listen for one. */
const SHORT_MS = 5_000;

/** The system clock. Time that the computer spends asleep counts towards a delay. */
export const systemClock: Clock = {
  now: () => Date.now(),
  after(delayMs, run) {
    // Two deadlines: the wall clock may be set back, and the monotonic clock stops during sleep, as timers do.
    const [dueMs, dueAwakeMs] = [Date.now() + delayMs, performance.now() + delayMs];
    const begin = (): ReturnType<typeof setTimeout> => {
      const leftMs = Math.min(dueMs - Date.now(), dueAwakeMs - performance.now());
      return setTimeout(end, Math.min(Math.max(0, Math.ceil(leftMs)), MAX_DELAY_MS));
    };
    const end = (): void => {
      stopWaking?.();
      run();
    };
    let timer = begin();
    const wake = (): void => {
      clearTimeout(timer);
      timer = begin();
    };
    const stopWaking = delayMs > SHORT_MS ? onWake(wake) : undefined;
    return () => {
      clearTimeout(timer);
      stopWaking?.();
    };
  },
};

/** The monotonic time and the timers of this process, for links. A delay beyond `MAX_DELAY_MS` ends early. */
export const processClock: Clock = {
  now: () => performance.now(),
  after(delayMs, run) {
    const timer = setTimeout(run, Math.min(Math.ceil(delayMs), MAX_DELAY_MS));
    return () => clearTimeout(timer);
  },
};

/** The clock of links and dials. */
export function timersOf(clock: Clock): Clock {
  return isVirtual(clock) ? clock : processClock;
}

/** Returns a clock that counts ms since this call. It never goes back, even if the wall clock does. */
export function monotonicClock(clock: Pick<Clock, 'now'>): () => number {
  let [lastMs, elapsedMs] = [clock.now(), 0];
  return () => {
    const nowMs = clock.now();
    elapsedMs += Math.max(0, nowMs - lastMs);
    lastMs = nowMs;
    return elapsedMs;
  };
}
