/**
 * After this device has left a group, waits until a member or a keeper has received the device's goodbye (its removal
 * of itself).
 */
import { filter, map, NEVER, switchMap, type Observable, type Subscription } from 'rxjs';
import type { Clock } from '../../../../base/clock.ts';
import type { PeerId } from '../../../../base/ids.ts';
import { after } from '../after.ts';
import type { GroupShell } from '../../core/group-shell.ts';

/** Members first fetch the goodbye, and then ask for the last messages within this time, in ms (our choice). */
const QUIET_MS = 250;

/** Signs another goodbye whenever a further grant arrives, since a goodbye ends only the grants that it knew. */
export function stayOut(shell: GroupShell, our: PeerId): Subscription {
  return shell.updates$.pipe(filter(({ type }) => type === 'all' || type === 'people')).subscribe({
    // After a failure the goodbye does not count as delivered, so the leave stays pending.
    next: () =>
      void shell.command((core) => core.membership.isIn && core.membership.remove([our])).catch(() => undefined),
    // The caller gets this error from `goodbyeDelivered$`.
    error: () => undefined,
  });
}

/** Emits whether a member or a keeper has this device's goodbye, once the group has been quiet for {@link QUIET_MS}. */
export function goodbyeDelivered$(shell: GroupShell, clock: Clock): Observable<'member' | 'keeper'> {
  return shell.updates$.pipe(
    filter(({ type }) => type === 'all' || type === 'sync' || type === 'keepers' || type === 'people'),
    switchMap(() => {
      const { goodbye } = shell.core.neighbours;
      return goodbye === undefined ? NEVER : after(clock, QUIET_MS).pipe(map(() => goodbye));
    }),
  );
}
