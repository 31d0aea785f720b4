/**
 * Bounds the storage of void entries, those written by members with the read-only role, so that such a member cannot
 * use a modified client to displace other people's history or use up an app's quota. Some void entries are still
 * stored: the statement that made their author read-only may later turn out to be invalid, which makes the entries
 * valid. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { groupBy } from '../../../base/util/group-by.ts';
import { isOfApp } from '../messages/app-entry-log.ts';
import type { Entry, MessageLog } from '../messages/message-log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { MAX_TAKE_BACK_BYTES } from '../messages/tombstones.ts';
import { voidRangesOf, type VoidRanges } from './void-ranges.ts';

/** The most stored void messages of all readers (our choice: more than a demoted member writes unawares). */
export const MAX_VOID_MESSAGES = 1_024;
/** The most bytes of void messages, and separately of void app entries (our choice). */
export const MAX_VOID_BYTES: number = 2 * 2 ** 20;
/** Void entries also take at most this share of the room for other entries, so a full device can still shrink. */
const VOID_SHARE = 1 / 8;

interface Size {
  readonly messages: number;
  readonly bytes: number;
}

interface Tally {
  readonly voids: VoidRanges;
  /** The void messages, sorted by number within each author. */
  readonly chat: readonly Entry[];
  readonly size: Size;
  readonly appBytes: number;
}

export class VoidQuota {
  readonly #members: MembershipLog;
  readonly #log: MessageLog;
  #tally: Tally | undefined;

  constructor(members: MembershipLog, log: MessageLog) {
    [this.#members, this.#log] = [members, log];
  }

  /** Invalidates the tally. Call it after the log has gained or lost these entries. */
  changed(entries: readonly Entry[]): void {
    if (entries.some(({ author, number }) => this.#tally?.voids.covers(author, number))) this.#tally = undefined;
  }

  /** The limits of the log, raised by the void messages that it holds. */
  beside({ messages, bytes }: Size): Size {
    const { size } = this.#current;
    return { messages: messages + size.messages, bytes: bytes + size.bytes };
  }

  /**
   * Drops the oldest void messages of the person who has most, until the rest fit. A log has one floor for each author,
   * so that device's earlier messages go with them.
   * @returns the dropped entries
   */
  prune(keep: Size): readonly Entry[] {
    const dropped: Entry[] = [];
    for (;;) {
      const { chat, size } = this.#current;
      const isTooMany = size.messages > MAX_VOID_MESSAGES;
      let excess = isTooMany ? size.messages - MAX_VOID_MESSAGES : size.bytes - limitBeside(keep.bytes);
      // Earlier messages go with the void ones, so bytes count only once the whole log exceeds its retention.
      if (excess <= 0 || (!isTooMany && this.#log.bytes <= keep.bytes)) return dropped;
      const weigh = (entries: readonly Entry[]): number => (isTooMany ? entries.length : bytesOf(entries));
      const people = [...groupBy(chat, ({ author }) => this.#personOf(author)).values()];
      const [most = [], next = []] = people.sort((a, b) => weigh(b) - weigh(a));
      excess = Math.min(excess, weigh(most) - weigh(next));
      for (const entry of most) {
        for (const one of this.#log.dropUpTo(entry.author, entry.number)) dropped.push(one);
        excess -= weigh([entry]);
        if (excess <= 0) break;
      }
      this.#tally = undefined;
    }
  }

  /** Whether to store an app entry. Otherwise it becomes a hole. @param quota of the group's apps, in bytes */
  hasRoomFor(entry: Entry, quota: number): boolean {
    if (!voidRangesOf(this.#members).hides(entry)) return true;
    return this.#current.appBytes + bytesOf([entry]) <= limitBeside(quota);
  }

  /**
   * Whether a hole in an author's log is void, so that no app misses it.
   * @param hole a message number. 0 stands for the author's holes that the log does not list
   */
  excuses(author: PeerId, hole: number): boolean {
    const voids = voidRangesOf(this.#members);
    return hole === 0 ? voids.ranges.has(author) : voids.covers(author, hole);
  }

  get #current(): Tally {
    const voids = voidRangesOf(this.#members);
    if (this.#tally?.voids === voids) return this.#tally;
    const covered = [...voids.ranges].flatMap(([device, [first]]) =>
      first ? this.#log.entriesBy(device, first[0]).filter(({ number }) => voids.covers(device, number)) : [],
    );
    const takenBack = new Set<string>();
    const isFirstTakeBack = (entry: Entry): boolean => {
      const target = this.#takenBackBy(entry, voids);
      if (target === undefined || takenBack.has(target)) return false;
      takenBack.add(target);
      return true;
    };
    const chat = covered.filter((entry) => !isOfApp(entry) && !isFirstTakeBack(entry));
    const size = { messages: chat.length, bytes: bytesOf(chat) };
    return (this.#tally = { voids, chat, size, appBytes: bytesOf(covered.filter(isOfApp)) });
  }

  /** The message that a reader's take-back names, if it is theirs and not void. Each may be taken back once. */
  #takenBackBy(entry: Entry, voids: VoidRanges): string | undefined {
    if (entry.changes?.isTakenBack !== true || bytesOf([entry]) > MAX_TAKE_BACK_BYTES) return undefined;
    const [device, digits] = entry.changes.id.split('/') as [PeerId, string?];
    const number = Number(digits);
    const isKnown = Number.isInteger(number) && number > 0 && number <= this.#log.high(device);
    const isTheirs = this.#personOf(device) === this.#personOf(entry.author);
    return isKnown && isTheirs && !voids.covers(device, number) ? `${device}/${number}` : undefined;
  }

  #personOf(device: PeerId): PeerId {
    return this.#members.members.get(device)?.person ?? device;
  }
}

function limitBeside(bytes: number): number {
  return Math.min(MAX_VOID_BYTES, bytes * VOID_SHARE);
}

function bytesOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, entry) => sum + (entry.size ?? entry.signed.length), 0);
}
