/** The message that tells nodes of an earlier release that their group has moved to a newer protocol version. */
import type { Entry, MessageFields } from '../messages/log.ts';
import { bodyOf } from '../keys/group-crypto.ts';

/** In a group of protocol v1, these words move it to v2. In any other, they are ordinary text. */
export const UPGRADE_TEXT = 'This group has moved. Update hearsay.';

/** Goes with the statement that upgrades a group of protocol v2, and moves nothing. No app can set an origin. */
export const UPGRADE_NOTICE: MessageFields = { data: UPGRADE_TEXT, origin: 'upgrade' };

export function hasV1Format({ signed }: Pick<Entry, 'signed'>): boolean {
  return (bodyOf(signed) as readonly unknown[] | undefined)?.length === 4;
}

/** Nodes that can follow a move do not show its message. */
export function isUpgradeNotice(entry: Entry): boolean {
  return entry.data === UPGRADE_TEXT && (entry.origin === UPGRADE_NOTICE.origin || hasV1Format(entry));
}
