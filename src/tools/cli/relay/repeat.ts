/** Periodic work of the relay, whose runs never overlap. */
import { setTimeout as sleep } from 'node:timers/promises';

/** Pauses and runs the task in turn, until the signal aborts. */
export async function repeat(pauseMs: number, signal: AbortSignal, task: () => unknown): Promise<void> {
  while (await sleep(pauseMs, true, { signal }).catch(() => false)) await task();
}
