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
    // Collect the entries that apps have written to the group's log, except void entries (those written by a person
    // with the reader role). Some blocks of saved entries are not decoded when the group opens, so their entries are
    // missing from this list. No attached file is overlooked, because every block that contains an attachment is
    // decoded.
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
