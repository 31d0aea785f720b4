/**
 * After this device has left a group, waits until a member or a keeper has received the device's goodbye (its removal
 * of itself).
 */
import { filter, map, NEVER, switchMap } from 'rxjs';
import type { Observable, Subscription } from 'rxjs';
import type { Clock } from '../../base/clock.ts';
import type { PeerId } from '../../base/ids.ts';
import { after } from '../api/node-clock-rxjs-timer.ts';
import type { GroupShell } from '../core/group-shell.ts';

/**
 * How long a group's members, keepers and anti-entropy progress must stay unchanged before this device's goodbye counts
 * as delivered, in ms (our choice). A member fetches the goodbye first, and this gives it time to ask for the device's
 * last messages.
 */
const QUIET_MS = 250;

/**
 * Keeps this device out of a group that it has left. A goodbye ends only the grants that the device knew when it
 * signed, so this signs another goodbye whenever a further grant for the device arrives.
 */
export function stayOut(shell: GroupShell, our: PeerId): Subscription {
  return shell.updates$.pipe(filter(({ type }) => type === 'all' || type === 'people')).subscribe({
    // If this device is listed as a member again after it has left, it signs another removal of itself. A failure to
    // sign can be ignored: the device then does not consider its goodbye delivered, and goes on trying to leave.
    next: () => void shell.command((core) => core.membership.isIn && core.remove([our])).catch(() => undefined),
    // Ignore an error of the group's update stream. {@link goodbyeDelivered$} reads the same stream, and passes the
    // error on to the code that waits for this device's goodbye to be delivered.
    error: () => undefined,
  });
}

/**
 * Emits who has this device's goodbye, `member` or `keeper`, once the group's members, keepers and anti-entropy
 * progress have not changed for {@link QUIET_MS}.
 */
export function goodbyeDelivered$(shell: GroupShell, clock: Clock): Observable<'member' | 'keeper'> {
  return shell.updates$.pipe(
    filter(({ type }) => type === 'all' || type === 'sync' || type === 'keepers' || type === 'people'),
    switchMap(() => {
      const { goodbye } = shell;
      return goodbye === undefined ? NEVER : after(clock, QUIET_MS).pipe(map(() => goodbye));
    }),
  );
}
