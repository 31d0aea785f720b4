/**
 * When a private group (one whose only member was the user) is merged into another group, its messages are saved in
 * that group as pending copies. This file reads them. The app's shared data, such as Yjs documents, can be copied at
 * once, but a message's signature is valid in only one group. So each message stays pending until
 * `send-pending-copies.ts` has signed it again for the new group.
 */
import { isBytes } from '../../../base/util/is-bytes.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { PendingMessage } from './history.ts';

/** The prefix of the storage keys of messages that were copied from a replaced group, and wait to be signed again. */
export const PENDING_COPY_PREFIX = 'waiting/';

/** The pending copies of a group, in order. */
export function pendingCopiesIn(group: Pick<GroupShell, 'saved'>): readonly PendingMessage[] {
  const values = Object.entries(
    group.saved(PENDING_COPY_PREFIX) as Readonly<Record<string, Omit<PendingMessage, 'key'>>>,
  );
  return values.sort(([a], [b]) => (a < b ? -1 : 1)).map(([key, waiting]) => ({ ...waiting, key }));
}

/** Whether saved shared data have any content. An empty document is saved as zeros. */
export function hasBytes(value: unknown): boolean {
  if (isBytes(value)) return value.some((byte) => byte !== 0);
  return typeof value === 'object' && value !== null && Object.values(value).some(hasBytes);
}
