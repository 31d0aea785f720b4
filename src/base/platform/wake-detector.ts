/** Notices that this computer was asleep, is in another network, or has another time. Node does not say, so we look. */
import { ownAddresses } from './network-interfaces.ts';

/** How often (our choice: a laptop that moved is then linked again within 5 s). */
const POLL_MS = 2_000;
/** A look that comes this late, or early, means that the computer was asleep, or this process, or its clock was set. */
const LATE_MS = 3_000;

const listeners = new Set<() => void>();
let timer: NodeJS.Timeout | undefined;
let hosts = '';
let polledMs = 0;

/** Calls `run` whenever this computer was asleep, or its addresses or its clock changed. @returns ends that */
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

/** Drops all listeners and the interval that they share. Test files in one process call it, to start alike. */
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
  // The wall clock, because the others stop while the computer sleeps.
  polledMs = Date.now();
}
