/** Runs a manual clock for nodes in memory, which work in immediates and microtasks. */
import { afterAll, beforeAll } from '@jest/globals';
import { processClock } from '../../src/base/clock.ts';
import { loadAll } from '../../src/base/util/lazy-import.ts';
import { DRAIN_POLL_MS } from '../../src/transport/link-core/liveness.ts';
import type { ManualClock } from './clock.ts';
import { turn } from './until.ts';

const STEP_MS = 500;
const TURNS_PER_CHECK = 20;

/** A link with a full buffer polls it on the real clock, and looks idle meanwhile. */
const drainPolls = new Set<() => void>();
const { after } = processClock;
beforeAll(() => {
  processClock.after = (delayMs, run) => (delayMs === DRAIN_POLL_MS ? schedulePoll : after)(delayMs, run);
});
afterAll(() => void (processClock.after = after));

function schedulePoll(delayMs: number, run: () => void): () => void {
  const cancel = (): void => {
    drainPolls.delete(poll);
    cancelTimer();
  };
  const poll = (): void => {
    cancel();
    run();
  };
  const cancelTimer = after(delayMs, poll);
  drainPolls.add(poll);
  return cancel;
}

/** The pending immediates of this file, which are no work of a node. */
let ownTurns = 0;

const isBusy = (): boolean => process.getActiveResourcesInfo().filter((name) => name === 'Immediate').length > ownTurns;

/**
 * Lets time pass until the promise settles: one step at once, and each further one when the nodes are idle. So the
 * promise must not poll at every turn.
 */
export async function inTime<T>(clock: ManualClock, awaited: Promise<T>): Promise<T> {
  const state = { isSettled: false };
  const settled = awaited.finally(() => (state.isSettled = true));
  const run = async (): Promise<void> => {
    clock.advance(STEP_MS);
    // A node that waits for an import looks idle.
    await loadAll();
    for (await turns(); !state.isSettled; await turns()) {
      if (isBusy()) continue;
      for (const poll of [...drainPolls]) poll();
      await new Promise((resolve) => process.nextTick(resolve));
      if (!isBusy() && !state.isSettled) clock.advance(STEP_MS);
    }
  };
  return (await Promise.all([settled, run()]))[0];
}

async function turns(): Promise<void> {
  ownTurns += 1;
  for (let i = 0; i < TURNS_PER_CHECK; i += 1) await turn();
  ownTurns -= 1;
}
