/** Follows a group that this device has left, until somebody has its goodbye. */
import { filter, map, NEVER, switchMap } from 'rxjs';
import type { Observable, Subscription } from 'rxjs';
import type { Clock } from '../../base/clock.ts';
import type { PeerId } from '../../base/ids.ts';
import { after } from '../api/timer.ts';
import type { GroupShell } from '../core/group-shell.ts';

/** Members first take the goodbye, and then ask for the last messages: within this time, in ms (our choice). */
const QUIET_MS = 250;

/** A goodbye ends the grants that this device knew. For any other that arrives, it signs another one. */
export function stayOut(shell: GroupShell, our: PeerId): Subscription {
  return shell.updates$.pipe(filter(({ type }) => type === 'all' || type === 'people')).subscribe({
    // After a failure the goodbye does not count as taken, so the farewell goes on.
    next: () => void shell.command((core) => core.membership.isIn && core.remove([our])).catch(() => undefined),
    // The caller hears of that from `goodbyeTaken$`.
    error: () => undefined,
  });
}

/** Emits who has this device's goodbye, once no member has asked for more since a moment. */
export function goodbyeDelivered$(shell: GroupShell, clock: Clock): Observable<'member' | 'keeper'> {
  return shell.updates$.pipe(
    filter(({ type }) => type === 'all' || type === 'sync' || type === 'keepers' || type === 'people'),
    switchMap(() => {
      const { goodbye } = shell;
      return goodbye === undefined ? NEVER : after(clock, QUIET_MS).pipe(map(() => goodbye));
    }),
  );
}
