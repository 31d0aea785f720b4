/** A node's only clock and timers. Tests and the simulator bring their own. */
import { onWake } from '#platform';

/** Wall time and timers. */
export interface Clock {
  /** Wall clock, ms since 1970. */
  now(): number;
  /**
   * Calls `run` once, `delayMs` from now or a little later. Returns a function that cancels it; calling that twice is
   * fine.
   */
  after(delayMs: number, run: () => void): () => void;
}

/** The longest delay of a Node timer. Longer ones would fire at once. */
const MAX_DELAY_MS = 2 ** 31 - 1;

/** Shorter delays are over before a wake is noticed. */
const SHORT_MS = 5_000;

/** The machine's own clock. The time that the computer sleeps counts for a delay, too. */
export const systemClock: Clock = {
  now: () => Date.now(),
  after(delayMs, run) {
    // Timers stand still with the second clock. The first one may be set back.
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

/** @returns a clock of ms since this call. It never goes back, though the wall clock may */
export function monotonicClock(clock: Pick<Clock, 'now'>): () => number {
  let [lastMs, elapsedMs] = [clock.now(), 0];
  return () => {
    const nowMs = clock.now();
    elapsedMs += Math.max(0, nowMs - lastMs);
    lastMs = nowMs;
    return elapsedMs;
  };
}
