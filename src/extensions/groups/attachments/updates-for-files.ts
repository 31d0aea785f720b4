/**
 * Adapts the updates of a group's core for the code that manages files. That code treats the log entries of apps that
 * run in the group like ordinary messages.
 */
import type { GroupCore } from '../core/group-core.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';

/** Presents app entries as messages, so that their files spread and stay whether the app runs or not. */
export function updatesForFiles(
  update: GroupUpdate,
  { apps, members }: Pick<GroupCore, 'apps' | 'members'>,
): readonly GroupUpdate[] {
  if (update.type === 'all') {
    // Void entries are left out. Closed blocks stay undecoded, since none of their entries names a file.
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
