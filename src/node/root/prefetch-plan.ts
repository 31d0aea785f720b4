/** Decides when a page fetches the code that it has not needed yet, so that this delays no first message. */
import type { Clock } from '../../base/clock.ts';

/** The page is looked at so often. It prefetches one round after it was found ready (our choice). */
export const ROUND_MS = 2_000;
/** A page that runs no app, or dials nobody, prefetches after so many rounds (our choice). */
export const MAX_ROUNDS = 15;

/** @param isReady whether an app runs, and the node has had a link or a failed dial */
export function planPrefetch(clock: Pick<Clock, 'after'>, isReady: () => boolean, prefetch: () => void): void {
  const wait = (rounds: number): void => {
    const next = (): void => wait(isReady() ? 1 : rounds - 1);
    clock.after(ROUND_MS, rounds === 1 ? prefetch : next);
  };
  wait(MAX_ROUNDS);
}
