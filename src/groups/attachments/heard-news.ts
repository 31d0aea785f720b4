/** Translates the news of a group for its files. */
import type { GroupShell } from '../core/group-shell.ts';
import type { News } from '../core/news.ts';

/** To files, an app entry is a message. So they spread and stay whether the app runs or not. */
export function newsOfFiles(news: News, { apps, members }: Pick<GroupShell, 'apps' | 'members'>): readonly News[] {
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
