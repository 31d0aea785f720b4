/** Waits for a group's keepers. I/O adapter. */
import { firstValueFrom } from 'rxjs';
import type { GroupCore } from '../core/group-core.ts';
import type { GroupShell } from '../core/group-shell.ts';
import { after } from './after.ts';

/** A wait for keepers ends after this long without progress, in ms (our choice: a lost link is redialled by then). */
export const STALLED_MS = 20_000;
/** The longest such wait, in ms (our choice: 20 MB at 400 kbit/s). */
const MAX_WAIT_MS: number = 8 * 60_000;
const POLL_MS = 50;

/**
 * Syncs with the keepers for as long as that makes progress.
 * @param check runs in an event of the group, and ends the wait by returning a value
 * @returns `undefined` if the keepers have stalled
 */
export async function syncUntil<T>(
  shell: GroupShell,
  check: (core: GroupCore) => T | undefined,
): Promise<T | undefined> {
  let last = { progress: '', atMs: 0 };
  // It counts polls, so the time in which a page is suspended does not count.
  for (let waitedMs = 0; waitedMs < Math.min(last.atMs + STALLED_MS, MAX_WAIT_MS); waitedMs += POLL_MS) {
    let result: T | undefined;
    await shell.command((core) => {
      result = check(core);
      if (result !== undefined) return;
      core.tick(false);
      core.keepers.run((sync) => sync.syncNow(core.nowMs));
    });
    if (result !== undefined) return result;
    const progress = progressOf(shell.core);
    if (progress !== last.progress) last = { progress, atMs: waitedMs };
    await firstValueFrom(after(shell.port.clock, POLL_MS));
  }
  return undefined;
}

function progressOf({ keepers }: GroupCore): string {
  const chains = keepers.outside.flatMap((store) => [...store.chains.values()]);
  const tips = keepers.outside.flatMap(({ states }) => [...(states?.values() ?? [])].map(([number]) => number));
  return [tips, chains.map(({ read, job }) => [read[0], job?.type === 'read' && job.bytes])].join();
}
