/** The message that tells nodes of an earlier release that their group was upgraded to a newer protocol version. */
import type { Entry, MessageFields } from '../messages/message-log.ts';
import { bodyOf } from '../keys/group-crypto.ts';

/** In a group of protocol v1, a message with this text upgrades it to v2. In any other, it is ordinary text. */
export const UPGRADE_TEXT = 'This group has moved. Update hearsay.';

/**
 * The chat message that is sent along with the statement that upgrades a v2 group, to tell users of releases without v3
 * to update. It has no effect on the protocol. Apps cannot set the field `origin`, so they cannot forge this message.
 */
export const UPGRADE_NOTICE: MessageFields = { data: UPGRADE_TEXT, origin: 'upgrade' };

export function hasV1Format({ signed }: Pick<Entry, 'signed'>): boolean {
  return (bodyOf(signed) as readonly unknown[] | undefined)?.length === 4;
}

/**
 * Whether an entry is the automatic chat message that asks users to update hearsay, because their group has moved to a
 * newer protocol version. It is meant for older releases, so releases that support the newer version hide it.
 */
export function isUpgradeNotice(entry: Entry): boolean {
  return entry.data === UPGRADE_TEXT && (entry.origin === UPGRADE_NOTICE.origin || hasV1Format(entry));
}
