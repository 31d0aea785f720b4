/** Hands the news of a group to the parts of its handle. */
import type { AppEntries } from './app-entries.ts';
import type { News } from './news.ts';
import type { Presence } from './presence.ts';
import type { Passing } from './wire.ts';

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

/** Notes a heartbeat, a greeting or a goodbye. @returns whether to answer with a heartbeat */
export function noteSign(presence: Presence, { author, kind, data }: Passing, nowMs: number): boolean {
  if (kind === 'here') return presence.heard(author, data, nowMs);
  if (kind === 'hello') presence.met(author, (data as { readonly status: unknown }).status, nowMs);
  else if (kind === 'told') presence.came(author, data, nowMs);
  else presence.left(author);
  return false;
}
