/**
 * Bounds the storage of void entries, those written by members with the read-only role, so that such a member cannot
 * use a modified client to displace other people's history or use up an app's quota. Some void entries are still
 * stored: the statement that made their author read-only may later turn out to be invalid, which makes the entries
 * valid. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import { isOfApp } from '../messages/app-entry-log.ts';
import type { Entry, MessageLog } from '../messages/message-log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { MAX_TAKE_BACK_BYTES } from '../messages/tombstones.ts';
import { groupBy } from '../membership/v3/grant-tree.ts';
import { voidRangesOf } from './void-entry-ranges.ts';
import type { VoidRanges } from './void-entry-ranges.ts';

/**
 * The most void messages, those written by members who may only read, that a device stores in all (our choice). An
 * honest member writes far fewer before learning that they were made a reader.
 */
export const MAX_VOID_MESSAGES = 1_024;
/**
 * The most bytes that a device stores of a group's void entries, those written by members who may only read (our
 * choice). The limit applies once to chat messages, and once more to the entries that apps write.
 */
export const MAX_VOID_BYTES: number = 2 * 2 ** 20;
/**
 * Stored void entries (those written by members who may only read) may take at most this fraction of the retention
 * limit in bytes for ordinary entries, and never more than `MAX_VOID_BYTES`. A device that runs out of disk space
 * lowers that retention limit, and so drops void entries, too.
 */
const VOID_SHARE = 1 / 8;

interface Size {
  readonly messages: number;
  readonly bytes: number;
}

interface Tally {
  readonly voids: VoidRanges;
  /**
   * The stored chat messages that are void because a reader wrote them. Each author's messages are sorted by sequence
   * number.
   */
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

  /**
   * Call it after the message log has gained or lost these entries. If any of them is void, because its author had the
   * read-only role, it invalidates the cached count and size of the stored void entries.
   */
  changed(entries: readonly Entry[]): void {
    if (entries.some(({ author, number }) => this.#tally?.voids.covers(author, number))) this.#tally = undefined;
  }

  /**
   * Adds the count and size of the stored void messages to the message log's retention limits, so that void messages
   * never cause other messages to be pruned.
   */
  beside({ messages, bytes }: Size): Size {
    const { size } = this.#current;
    return { messages: messages + size.messages, bytes: bytes + size.bytes };
  }

  /**
   * Enforces the limits on the count and size of void messages, those written by members who may only read. Until the
   * limits are met, it drops the oldest void messages of the person who has the most. The message log can only drop a
   * prefix of one device's entries, so dropping a void message also drops all earlier messages of the device that wrote
   * it.
   * @returns the dropped entries
   */
  prune(keep: Size): readonly Entry[] {
    const dropped: Entry[] = [];
    for (;;) {
      const { chat, size } = this.#current;
      const isTooMany = size.messages > MAX_VOID_MESSAGES;
      let excess = isTooMany ? size.messages - MAX_VOID_MESSAGES : size.bytes - limitBeside(keep.bytes);
      if (excess <= 0) return dropped;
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

  /**
   * Whether to store an app entry. False if it is void, and would exceed the bytes allowed for void app entries. The
   * entry then stays missing from its author's log.
   * @param quota the byte limit for the group's ordinary app entries, from which the one for void ones derives
   */
  hasRoomFor(entry: Entry, quota: number): boolean {
    if (!voidRangesOf(this.#members).hides(entry)) return true;
    return this.#current.appBytes + bytesOf([entry]) <= limitBeside(quota);
  }

  /**
   * Whether an entry that is missing from an author's log would be void, because the author was a reader when writing
   * it. Apps then do not treat it as lost data.
   * @param hole the missing entry's sequence number. If an author has too many missing entries to track each, 0 stands
   *   for the untracked ones, and the result is true if any part of that author's log is void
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

  /**
   * If `entry` takes back a message that the same person wrote while allowed to write, returns that message's id. A
   * person with the reader role may still delete such messages. So the first take-back of each is not counted towards
   * the storage limit for void entries, which applies to the other messages that readers write.
   */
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
