/** Translates the news of a group for its files. */
import type { AppEntries } from './app-entries.ts';
import type { News } from './news.ts';

/** To files, an app entry is a message. So they spread and stay whether the app runs or not. */
export function newsOfFiles(news: News, { log }: AppEntries): readonly News[] {
  // No entry in a closed block names a file.
  if (news.type === 'all') return [{ ...news, entries: news.entries.concat(...log.lines.values()) }];
  if (news.type !== 'apps') return [news];
  return [
    { type: 'messages', entries: news.added },
    { type: 'dropped', entries: news.revoked },
  ];
}
