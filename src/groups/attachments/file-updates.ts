/** Translates the news of a group for its files. */
import type { GroupShell } from '../core/group-shell.ts';
import type { GroupUpdate } from '../core/updates.ts';

/** To files, an app entry is a message. So they spread and stay whether the app runs or not. */
export function updatesForFiles(
  news: GroupUpdate,
  { apps, members }: Pick<GroupShell, 'apps' | 'members'>,
): readonly GroupUpdate[] {
  if (news.type === 'all') {
    // No entry in a closed block names a file.
    const lines = [...apps.log.lines.values()].map((line) =>
      line.filter((one) => !members.roles?.isVoid(one.author, one.number)),
    );
    return [{ ...news, entries: news.entries.concat(...lines) }];
  }
  if (news.type !== 'apps') return [news];
  return [
    { type: 'messages', entries: news.added },
    { type: 'dropped', entries: news.revoked },
  ];
}
