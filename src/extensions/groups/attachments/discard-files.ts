/**
 * Lists files that a merge of groups has orphaned, for `file-garbage-collector.ts` to delete. In a merge, a joined
 * group replaces a private group of the same name, and inherits its folder of files. Not all messages of the private
 * group are copied over, and no take-back could ever delete the files of those left behind.
 */
import { attachmentsIn } from '../files/attachment.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { MessageFields } from '../messages/message-log.ts';
import { DISCARDED_FILES } from '../core/group-storage.ts';

/** The characters of an attachment's key that name its record. The name outlasts a purge, so it is only a prefix. */
const NAME_CHARACTERS = 8;

/**
 * Lists the files of dropped messages or versions for deletion. Call it in the commit that drops them.
 * @param pending the messages that have yet to be sent. Their files stay, as do those of stored entries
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
