/**
 * Takes what we wrote alone into the group of a friend. Shared data are copied there in one commit. Messages are signed
 * for one group, so they wait in the new one until `say-waiting.ts` can say them again.
 */
import { isBytes } from '../../base/util/is-bytes.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { PendingMessage } from '../history/history.ts';

/** The keys of the messages that wait begin like this. */
export const PENDING_COPY_PREFIX = 'waiting/';

/** The messages that still wait, in order. */
export function pendingCopiesIn(group: Pick<GroupShell, 'saved'>): readonly PendingMessage[] {
  const values = Object.entries(
    group.saved(PENDING_COPY_PREFIX) as Readonly<Record<string, Omit<PendingMessage, 'key'>>>,
  );
  return values.sort(([a], [b]) => (a < b ? -1 : 1)).map(([key, waiting]) => ({ ...waiting, key }));
}

/** Whether shared data say anything. An empty document is saved as zeros. */
export function hasBytes(value: unknown): boolean {
  if (isBytes(value)) return value.some((byte) => byte !== 0);
  return typeof value === 'object' && value !== null && Object.values(value).some(hasBytes);
}
