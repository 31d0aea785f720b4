/**
 * Filters void entries, which readers wrote, out of a group's updates, and so out of its history, unread messages and
 * apps. When a restriction arrives late, the app is told to drop the entries that are now void. When one stops
 * counting, the app gets the stored entries that it had hidden. Void messages are reported separately, so that a
 * take-back can delete their files.
 */
import type { PeerId } from '../../../base/ids.ts';
import { isUpgradeNotice } from '../messages/upgrade-notice.ts';
import { isOfApp } from '../messages/app-entry-log.ts';
import { loaded, type Entry, type MessageLog } from '../messages/message-log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';
import { voidRangesOf, type VoidRanges } from './void-ranges.ts';

export class VoidEntryFilter {
  readonly #members: MembershipLog;
  readonly #log: MessageLog;
  /** The void ranges as of the last event, which are those that the app's view reflects. */
  #voids: VoidRanges;

  constructor(members: MembershipLog, log: MessageLog) {
    [this.#members, this.#log, this.#voids] = [members, log, voidRangesOf(members)];
  }

  visible(entries: readonly Entry[]): readonly Entry[] {
    const voids = voidRangesOf(this.#members);
    return voids.ranges.size === 0 ? entries : entries.filter((entry) => !voids.hides(entry));
  }

  hidden(entries: readonly Entry[]): readonly Entry[] {
    const voids = voidRangesOf(this.#members);
    return voids.ranges.size === 0 ? [] : entries.filter((entry) => voids.hides(entry));
  }

  /** Rewrites the updates of one event in place. Call it once, when they are complete. */
  filter(news: GroupUpdate[]): void {
    const [before, now] = [this.#voids, voidRangesOf(this.#members)];
    this.#voids = now;
    if (before.ranges.size + now.ranges.size === 0) return;
    const given = news.splice(0);
    news.push(...given.flatMap((one) => this.#filtered(one, before)));
    if (before === now) return;
    const fresh = new Set(given.flatMap(entriesAddedBy));
    const changed = this.#changed(before, now).filter((entry) => !fresh.has(entry));
    const revoked = changed.filter((entry) => now.hides(entry));
    news.push(...newsOf(this.visible(changed), revoked), ...this.#reports(revoked));
  }

  #filtered(news: GroupUpdate, before: VoidRanges): GroupUpdate | readonly GroupUpdate[] {
    if (news.type === 'now')
      return news.message.kind === 'message' && this.#voids.silences(news.message.author) ? [] : news;
    if (news.type === 'apps')
      return { ...news, added: this.visible(news.added), revoked: news.revoked.filter((one) => !before.hides(one)) };
    if (news.type !== 'messages') return news;
    return [...updateOf('messages', this.visible(news.entries)), ...updateOf('voids', this.hidden(news.entries))];
  }

  /** The stored entries that are hidden now and were not before, or the reverse. */
  #changed(before: VoidRanges, now: VoidRanges): readonly Entry[] {
    return [...new Set([...before.ranges.keys(), ...now.ranges.keys()])].flatMap((device) => {
      const high = this.#log.high(device);
      if (before.versionUpTo(device, high) === now.versionUpTo(device, high)) return [];
      const after = Math.min(...[before, now].map(({ ranges }) => ranges.get(device)?.[0]?.[0] ?? Infinity));
      return this.#log
        .entriesBy(device, after)
        .filter((entry) => before.hides(entry) !== now.hides(entry))
        .map(loaded);
    });
  }

  #reports(revoked: readonly Entry[]): readonly GroupUpdate[] {
    const counts = new Map<PeerId, number>();
    for (const { author } of revoked.filter((entry) => !isUpgradeNotice(entry))) {
      const person = this.#members.members.get(author)?.person ?? author;
      counts.set(person, (counts.get(person) ?? 0) + 1);
    }
    return [...counts].map(([person, count]) => {
      const reason = `this person was made a reader by somebody who had not seen ${count} of their messages, so those are gone`;
      return { type: 'event', event: { name: 'revoked', person, reason } };
    });
  }
}

function entriesAddedBy(news: GroupUpdate): readonly Entry[] {
  return news.type === 'messages' ? news.entries : news.type === 'apps' ? news.added : [];
}

function updateOf(type: 'messages' | 'dropped' | 'voids', entries: readonly Entry[]): readonly GroupUpdate[] {
  return entries.length === 0 ? [] : [{ type, entries }];
}

function newsOf(added: readonly Entry[], revoked: readonly Entry[]): readonly GroupUpdate[] {
  const isChat = (entry: Entry): boolean => !isOfApp(entry) && entry.isUnreadable !== true;
  const voids = revoked.filter(isChat);
  const news = [
    ...updateOf('dropped', voids),
    ...updateOf('voids', voids),
    ...updateOf('messages', added.filter(isChat)),
  ];
  if (added.some(isOfApp) || revoked.some(isOfApp))
    news.push({ type: 'apps', added: added.filter(isOfApp), revoked: revoked.filter(isOfApp) });
  return news;
}
