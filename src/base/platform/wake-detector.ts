/**
 * Detects a wake from sleep, a change of network, and a jump of the wall clock. Node has no event for these, so this
 * module polls.
 */
import { ownAddresses } from './network-interfaces.ts';

/** The polling interval (our choice: a laptop that changed networks then reconnects within 5 s). */
const POLL_MS = 2_000;
/** A poll that is this late or early means that the computer slept, the process was suspended, or the clock was set. */
const LATE_MS = 3_000;

const listeners = new Set<() => void>();
let timer: NodeJS.Timeout | undefined;
let hosts = '';
let polledMs = 0;

/** Calls `run` after each sleep, and each change of addresses or of the clock. @returns a function that unsubscribes */
export function onWake(run: () => void): () => void {
  const listener = (): void => run();
  listeners.add(listener);
  if (timer === undefined) {
    takeSnapshot();
    timer = setInterval(poll, POLL_MS).unref();
  }
  return () => {
    listeners.delete(listener);
    if (listeners.size === 0) resetWake();
  };
}

/**
 * Drops all listeners of `onWake`, and stops polling. Test files that share a process call this function, so that each
 * starts without listeners.
 */
export function resetWake(): void {
  listeners.clear();
  clearInterval(timer);
  timer = undefined;
}

function poll(): void {
  const before = { hosts, lookedMs: polledMs };
  takeSnapshot();
  if (hosts !== before.hosts || Math.abs(polledMs - before.lookedMs - POLL_MS) > LATE_MS)
    for (const listener of listeners) listener();
}

function takeSnapshot(): void {
  hosts = ownAddresses()
    .map(({ host }) => host)
    .join(' ');
  // Uses the wall clock, because monotonic clocks stop while the computer sleeps.
  polledMs = Date.now();
}
