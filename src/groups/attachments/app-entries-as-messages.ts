/**
 * Adapts the updates of a group's core for the code that manages files. That code treats the log entries of apps that
 * run in the group like ordinary messages.
 */
import type { GroupShell } from '../core/group-shell.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';

/**
 * Presents the log entries of apps that run in the group as ordinary messages, so that their attached files are
 * replicated and retained whether the app runs or not.
 */
export function updatesForFiles(
  update: GroupUpdate,
  { apps, members }: Pick<GroupShell, 'apps' | 'members'>,
): readonly GroupUpdate[] {
  if (update.type === 'all') {
    // Collect the entries that apps have written to the group's log, except void ones. When a group opens, it skips
    // decoding some saved blocks of entries, and those are left out here, too. That misses no file, because it skips
    // only blocks in which no entry has an attachment.
    const lines = [...apps.log.lines.values()].map((line) =>
      line.filter((one) => !members.roles?.isVoid(one.author, one.number)),
    );
    return [{ ...update, entries: update.entries.concat(...lines) }];
  }
  if (update.type !== 'apps') return [update];
  return [
    { type: 'messages', entries: update.added },
    { type: 'dropped', entries: update.revoked },
  ];
}
