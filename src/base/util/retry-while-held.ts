/** Retries for files that a virus scanner, an indexer or a sync client holds open, which Windows then locks. */
import * as fs from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';

/** Our choice: 1.55 s in all, which outlasts the scan of a file. */
const DELAYS_MS: readonly number[] = [50, 100, 200, 400, 800];

/** Node reports a sharing violation as `EBUSY`, and a blocked rename or deletion as `EPERM`. */
export function isHeld(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'EBUSY' || code === 'EPERM';
}

export async function retryWhileHeld<T>(
  work: () => T | Promise<T>,
  mayPass: (error: unknown) => boolean = isHeld,
  wait: (ms: number) => Promise<unknown> = delay,
): Promise<T> {
  for (const ms of DELAYS_MS) {
    try {
      return await work();
    } catch (error) {
      if (!mayPass(error)) throw error;
    }
    await wait(ms);
  }
  return work();
}

export const open: typeof fs.open = (...args) => retryWhileHeld(() => fs.open(...args));
export const rename: typeof fs.rename = (...args) => retryWhileHeld(() => fs.rename(...args));
export const rm: typeof fs.rm = (...args) => retryWhileHeld(() => fs.rm(...args));
