/** The message that tells nodes of an earlier release that their group was upgraded to a newer protocol version. */
import type { Entry, MessageFields } from './message-log.ts';
import { bodyOf } from '../keys/keyring.ts';

/** In a group of protocol v1, a message with this text upgrades it to v2. In any other, it is ordinary text. */
export const UPGRADE_TEXT = 'This group has moved. Update hearsay.';

/** Accompanies the statement that upgrades a v2 group, and has no effect itself. No app can set an `origin`. */
export const UPGRADE_NOTICE: MessageFields = { data: UPGRADE_TEXT, origin: 'upgrade' };

export function hasV1Format({ signed }: Pick<Entry, 'signed'>): boolean {
  return (bodyOf(signed) as readonly unknown[] | undefined)?.length === 4;
}

/** Whether a message is an upgrade notice, which nodes that can follow the upgrade do not show. */
export function isUpgradeNotice(entry: Entry): boolean {
  // Reading dense data would decode them.
  if (entry.dense !== undefined) return false;
  return entry.data === UPGRADE_TEXT && (entry.origin === UPGRADE_NOTICE.origin || hasV1Format(entry));
}
