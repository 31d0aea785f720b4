/**
 * Lists files that a merge of groups has orphaned, for `file-garbage-collector.ts` to delete. In a merge, a joined
 * group replaces a private group of the same name, and inherits its folder of files. Not all messages of the private
 * group are copied over, and no take-back could ever delete the files of those left behind.
 */
import { attachmentsIn } from '../files/attachment.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { MessageFields } from '../messages/message-log.ts';
import { DISCARDED_FILES } from '../core/storage-keys-and-loader.ts';

/**
 * When a merge of groups drops a message, each of its attachments is listed for deletion under a database key. That key
 * includes this many characters of the attachment's encryption key. A deleted database key can linger in the database's
 * files, so it must not reveal the whole encryption key.
 */
const NAME_CHARACTERS = 8;

/**
 * When a joined group replaces a private group (a merge), some messages, or earlier versions of edited ones, are
 * dropped instead of copied. This marks their attached files for deletion, except those that a message in the group's
 * log still uses. Call it in the same commit that drops the messages.
 * @param pending the messages that are still to be copied into the joined group. Their files are not deleted either
 */
export function discardFiles(
  core: GroupCore,
  dropped: readonly MessageFields[],
  pending: readonly MessageFields[],
): void {
  const attachments = dropped.flatMap(({ data }) => attachmentsIn(data));
  if (attachments.length === 0) return;
  const { snapshot: all, apps } = core;
  const staying = [...pending, ...(all.type === 'all' ? all.entries : []), ...apps.log.entries];
  const named = new Set(staying.flatMap(({ data }) => attachmentsIn(data)).map(({ file }) => file));
  for (const { file, key } of attachments)
    if (!named.has(file)) core.save({ [DISCARDED_FILES + key.slice(0, NAME_CHARACTERS)]: { file, key } });
}
