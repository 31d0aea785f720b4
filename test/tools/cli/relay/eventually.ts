/** Waits for a state of another process, which announces no event for it. */
import { setTimeout as sleep } from 'node:timers/promises';

export async function eventually(holds: () => boolean | Promise<boolean>): Promise<void> {
  const signal = AbortSignal.timeout(240_000);
  while (!(await holds())) await sleep(50, undefined, { signal });
}
