/**
 * The message log of a group: a hash-linked sequence of numbered entries for each device that writes. A version vector
 * with gaps summarises it, so two members find their difference in one step. docs/protocol/messages.md and
 * docs/protocol/anti-entropy.md specify both. Sans-I/O.
 */
import { assert } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import { maxBy } from '../../../base/util/fair-eviction.ts';
import type { DenseData } from '../../../marks/dense-data.ts';
import { AppEntryLog, isOfApp, type ClosedBlock } from './app-entry-log.ts';
import { BLOCK } from './blocks.ts';
import { merged, lowerBound, withNumber } from './sorted-entry-lists.ts';
import {
  joined,
  linesOf,
  MAX_GAPS,
  NOTHING,
  summaryOf,
  type Line,
  type Range,
  type VersionVector,
} from './version-vector.ts';

/** An edit or a take-back of an earlier message of the same person. */
export interface MessageChange {
  readonly id: string;
  readonly isTakenBack: boolean;
  /** The hash of the message that is edited or taken back, or a prefix of that hash. */
  readonly hash?: string;
  /** The origin of the target message, so that the change names its copies, too. Since group protocol v3. */
  readonly origin?: string;
}

/** The fields of a message that its author chooses. A new one also needs `bodyOf` and `messageFieldsIn`. */
export interface MessageFields {
  readonly data: unknown;
  readonly changes?: MessageChange | undefined;
  /** Names the message that this is a copy of. Of one person's copies with the same origin, one shows. */
  readonly origin?: string | undefined;
  /** The sequence number of the author's last app entry before this one, if there is any. See `app-entry-log.ts`. */
  readonly previousApp?: number | undefined;
}

/**
 * The array that a message's author signs. Decoders ignore elements that they do not know.
 * @param content the data, or a commitment to them
 */
export function bodyOf(
  number: number,
  at: number,
  content: unknown,
  { changes, origin, previousApp }: MessageFields,
  link: Uint8Array,
  ...order: readonly number[]
): readonly unknown[] {
  const change = changes === undefined ? null : fieldsOf(changes);
  if (previousApp !== undefined) return [number, at, content, link, ...order, change, origin ?? null, previousApp];
  const more = origin === undefined ? (change === null ? [] : [change]) : [change, origin];
  return [number, at, content, link, ...order, ...more];
}

export function messageFieldsIn(
  [number, , , , , change, origin, previous]: readonly unknown[],
  data: unknown,
): MessageFields {
  const changes = Array.isArray(change) ? changeIn(change) : undefined;
  const plain = changes === undefined ? { data } : { data, changes };
  const isLinked =
    Number.isSafeInteger(previous) && (previous as number) > 0 && (previous as number) < (number as number);
  const fields = isLinked ? Object.assign(plain, { previousApp: previous as number }) : plain;
  return typeof origin === 'string' && origin !== '' ? { ...fields, origin } : fields;
}

function fieldsOf({ id, isTakenBack, hash, origin }: MessageChange): readonly unknown[] {
  if (origin !== undefined) return [id, isTakenBack, hash ?? null, origin];
  return hash === undefined ? [id, isTakenBack] : [id, isTakenBack, hash];
}

function changeIn([id, isTakenBack, hash, origin]: readonly unknown[]): MessageChange | undefined {
  if (typeof id !== 'string') return undefined;
  const change = { id, isTakenBack: isTakenBack === true, ...(typeof hash === 'string' && { hash }) };
  return typeof origin === 'string' && origin !== '' ? { ...change, origin } : change;
}

export function isTakeBack(fields: Pick<MessageFields, 'changes'>): boolean {
  return fields.changes?.isTakenBack === true && !isOfApp(fields);
}

/** A message as this device stores it. */
export interface Entry extends MessageFields {
  readonly author: PeerId;
  /** The sequence number in the author's log: 1, 2, 3 … */
  readonly number: number;
  /** When the author signed the message, in ms since 1970, by the author's clock. */
  readonly at: number;
  /** The Lamport timestamp, by which messages sort: higher than that of all messages that the author had seen. */
  readonly order: number;
  /** When this device stored the message, in ms since 1970. */
  readonly seenAt?: number;
  /** The link of the hash chain: the hash of the author's previous message in hex, or "" if the author had none. */
  readonly link: string;
  /** The signed bytes whose hash is known to be {@link link}, so that nobody hashes them again. Never stored. */
  follows?: Uint8Array | undefined;
  /** The message as its author signed it. */
  readonly signed: Uint8Array;
  /** Set if the data are dense. Reading `data` may then decode them, and a copy of the entry needs `withDense`. */
  readonly dense?: DenseData | undefined;
  /** Set if the content is erased: the take-back that stands in its place. Then `data` is `null`. */
  readonly takeBack?: Entry | undefined;
  /** True if only the header is genuine, as when a keeper's copy of the content was overwritten. Never stored. */
  readonly isBlank?: boolean;
  /** The size on disk in bytes. It is set for entries restored from disk, and spares decoding them. */
  readonly size?: number;
  /** True for an app entry without files that has left RAM. Reading its content reads the disk, which can throw. */
  readonly isUnloaded?: boolean;
  /** Of an entry from disk, the same as plain data. */
  readonly decoded?: Entry;
  /** True if this release cannot read the message. It is only stored and forwarded. */
  readonly isUnreadable?: boolean;
}

/** A form of an entry that needs no further read from disk. */
export function loaded(entry: Entry): Entry {
  return entry.isUnloaded === true ? entry.decoded! : entry;
}

interface StoredLine extends Line {
  floor: number;
  high: number;
  gaps: readonly Range[];
  /** The author's stored messages without app entries, sorted by number. */
  readonly entries: Entry[];
  bytes: number;
}

/** The most gaps in one summary, so that it fits a payload. A line whose gaps do not fit ends before them. */
const MAX_SUMMARY_GAPS = 1_024;

export class MessageLog {
  readonly #countsUpTo: (author: PeerId) => number;
  readonly #lines = new Map<PeerId, StoredLine>();
  /** The entries of apps. `count`, `bytes` and `entries` leave them out, and {@link prune} spares them. */
  readonly apps: AppEntryLog<Entry> = new AppEntryLog<Entry>();
  count = 0;
  bytes = 0;
  #last = 0;
  /** True if the log has a message that this release cannot read. */
  hasUnreadable = false;
  /** How many of an author's missing messages only wait for their take-back. Each may be a gap beyond the limit. */
  blanksOf: (author: PeerId) => number = () => 0;

  /** @param countsUpTo the author's last message that counts: 0 for a stranger, `Infinity` for a member */
  constructor(countsUpTo: (author: PeerId) => number) {
    this.#countsUpTo = countsUpTo;
  }

  /** The highest Lamport timestamp in the log that does not exceed `max`. */
  lastTimestamp(max: number): number {
    if (this.#last <= max) return this.#last;
    // A timestamp is too far ahead: another member's clock was wrong, or this device's was until now.
    let latest = 0;
    for (const { order } of this.entries) if (order > latest && order <= max) latest = order;
    return latest;
  }

  /** The last message of each author. */
  get last(): readonly Entry[] {
    return [...this.#lines.values()].flatMap(({ entries }) => entries.at(-1) ?? []);
  }

  /** All messages without app entries, each author's sorted by number. */
  get entries(): readonly Entry[] {
    // `concat` is five times as fast as `flatMap`.
    return new Array<Entry>().concat(...[...this.#lines.values()].map(({ entries }) => entries));
  }

  /** Whether a message or an app entry of the author with a number in this range is stored. */
  hasAny(author: PeerId, from: number, to: number): boolean {
    return (this.next(author, from - 1)?.number ?? Infinity) <= to;
  }

  /** One author's messages without app entries, by number. {@link replace} may run while a caller iterates. */
  messagesBy(author: PeerId): readonly Entry[] {
    return this.#lines.get(author)?.entries ?? [];
  }

  /** One author's messages and app entries with sequence numbers greater than `after`, in ascending order. */
  entriesBy(author: PeerId, after: number = 0): readonly Entry[] {
    const chat = this.#lines.get(author)?.entries ?? [];
    return merged(chat.slice(lowerBound(chat, after + 1)), this.apps.by(author, after));
  }

  /** One author's first message or app entry with a sequence number greater than `after`. */
  next(author: PeerId, after: number): Entry | undefined {
    const messages = this.messagesBy(author);
    const [chat, app] = [messages[lowerBound(messages, after + 1)], this.apps.next(author, after)];
    return app !== undefined && app.number < (chat?.number ?? Infinity) ? app : chat;
  }

  /** One author's last message or app entry with a sequence number below `before`. */
  previous(author: PeerId, before: number): Entry | undefined {
    const messages = this.messagesBy(author);
    const [chat, app] = [messages[lowerBound(messages, before) - 1], this.apps.previous(author, before)];
    return app !== undefined && app.number > (chat?.number ?? 0) ? app : chat;
  }

  /** The author's highest sequence number that this device knows of. */
  high(author: PeerId): number {
    return this.#lines.get(author)?.high ?? 0;
  }

  get(author: PeerId, number: number): Entry | undefined {
    return withNumber(this.#lines.get(author)?.entries ?? [], number) ?? this.apps.get(author, number);
  }

  /**
   * Adds an entry.
   * @param hasRoom if false, an app entry becomes a hole. Its number is noted, so that the chat after it can arrive
   * @returns whether the entry is new and counts
   */
  add(entry: Entry, hasRoom: boolean = true): boolean {
    const { author, number } = entry;
    const line = this.#lines.get(author) ?? { floor: 0, high: 0, gaps: [], entries: [], bytes: 0 };
    if (!Number.isSafeInteger(number) || number < 1 || number > this.#countsUpTo(author)) return false;
    const isApp = isOfApp(entry);
    // The floor applies only to chat, so an app entry below it is still accepted.
    if (isApp && hasRoom ? this.get(author, number) !== undefined : has(line, number)) return false;
    this.#lines.set(author, line);
    if (number <= line.high) line.gaps = line.gaps.flatMap((gap) => without(gap, number));
    else if (number > line.high + 1) line.gaps = [...line.gaps, [line.high + 1, number - 1]];
    line.high = Math.max(line.high, number);
    this.#limitGaps(author, line);
    this.hasUnreadable ||= entry.isUnreadable === true;
    this.#last = Math.max(this.#last, entry.order);
    this.apps.fill(author, number);
    this.#witness(entry);
    if (!isApp) {
      line.entries.splice(lowerBound(line.entries, number), 0, entry);
      this.#resize(line, 1, bytesOf(entry));
    } else if (hasRoom) this.apps.add(entry);
    else this.apps.lack(author, number);
    return true;
  }

  /** Replaces a stored message by another form of it, such as the erased one. */
  replace(entry: Entry): void {
    const line = this.#lines.get(entry.author)!;
    const [before] = line.entries.splice(lowerBound(line.entries, entry.number), 1, entry);
    this.#resize(line, 0, bytesOf(entry) - bytesOf(before!));
  }

  /** Turns a stored message into a gap, so that anti-entropy can fetch it again. */
  remove({ author, number }: Entry): void {
    const line = this.#lines.get(author)!;
    this.#resize(line, -1, -bytesOf(line.entries.splice(lowerBound(line.entries, number), 1)[0]!));
    if (number > line.floor) line.gaps = joined([...line.gaps, [number, number]]);
    this.#limitGaps(author, line);
  }

  #limitGaps(author: PeerId, line: StoredLine): void {
    const excess = line.gaps.length - MAX_GAPS;
    if (excess > 0 && excess > this.blanksOf(author)) raise(line, line.gaps[0]![1]);
  }

  #witness({ author, previousApp }: Entry): void {
    if (previousApp !== undefined && this.get(author, previousApp) === undefined) this.apps.lack(author, previousApp);
  }

  /**
   * Restores an author's saved entries, and decodes as few as it can. Call {@link restoreFloor} first.
   * @param entries sorted by number. Every entry of a closed block counts
   * @param isApp set for an author who has written app entries
   */
  restore(
    author: PeerId,
    entries: readonly (Entry | ClosedBlock<Entry>)[],
    hasUnreadable: boolean,
    isApp?: (entry: Entry) => boolean,
  ): void {
    const last = this.#countsUpTo(author);
    const line = this.#lines.get(author) ?? { floor: 0, high: 0, gaps: [], entries: [], bytes: 0 };
    const gaps: Range[] = [];
    const [apps, links, blocks]: [Entry[], Entry[], ClosedBlock<Entry>[]] = [[], [], []];
    let [bytes, lastApp] = [0, 0];
    for (const entry of entries) {
      const { number } = entry;
      if (number > last) break;
      const isBlock = 'open' in entry;
      const isChat = !isBlock && isApp?.(entry) !== true;
      const end = isBlock ? number + BLOCK - 1 : number;
      // An entry right after an app entry names that one, so it reveals no hole, and need not be decoded.
      if (isApp !== undefined && lastApp !== number - 1) links.push(isBlock ? entry.open()[0]! : entry);
      if (isBlock) blocks.push(entry);
      else if (!isChat) apps.push(entry);
      if (!isChat) lastApp = end;
      if (end <= line.high) continue;
      if (number > line.high + 1) {
        gaps.push([line.high + 1, number - 1]);
        // A device that ran on an outdated copy skips numbers, and its Lamport clock goes back.
        this.#last = Math.max(this.#last, orderOf(line.entries.at(-1)));
      }
      line.high = end;
      if (!isChat) continue;
      line.entries.push(entry);
      bytes += bytesOf(entry);
    }
    this.apps.restore(author, apps, blocks);
    this.#resize(line, line.entries.length, bytes);
    line.gaps = gaps;
    const excess = gaps.length - MAX_GAPS - this.blanksOf(author);
    if (excess > 0) raise(line, gaps[excess - 1]![1]);
    this.hasUnreadable ||= hasUnreadable;
    // Between gaps an author's timestamps rise, so the last entry has the highest.
    this.#last = Math.max(this.#last, orderOf(line.entries.at(-1)), orderOf(this.apps.get(author, lastApp)));
    if (line.high > 0) this.#lines.set(author, line);
    for (const entry of links) this.#witness(entry);
  }

  /** Restores the number up to which the author's messages were pruned. Call it before the first {@link add}. */
  restoreFloor(author: PeerId, floor: number): void {
    assert((this.#lines.get(author)?.entries.length ?? 0) === 0, 'a floor is restored before the entries');
    this.#lines.set(author, { floor, high: floor, gaps: [], entries: [], bytes: 0 });
  }

  /**
   * Evicts messages until the log has at most `maxCount` messages and `maxBytes` bytes. The person who takes up the
   * most of the log loses the oldest messages, so no member can push out those of others.
   * @param isSpared eviction stops at the first message for which this is true
   * @returns the dropped messages
   */
  prune(
    maxCount: number,
    maxBytes: number,
    personOf: (author: PeerId) => PeerId = (author) => author,
    isSpared: (entry: Entry) => boolean = () => false,
  ): readonly Entry[] {
    const people = new Map<PeerId, StoredLine[]>();
    for (const [author, line] of this.#lines) {
      const person = personOf(author);
      const lines = people.get(person);
      if (lines === undefined) people.set(person, [line]);
      else lines.push(line);
    }
    const dropped: Entry[] = [];
    while (this.count > maxCount || this.bytes > maxBytes) {
      const sizeOf =
        this.count > maxCount
          ? ({ entries }: StoredLine): number => entries.length
          : ({ bytes }: StoredLine): number => bytes;
      const sizes = [...people.values()].map((each) => each.reduce((sum, line) => sum + sizeOf(line), 0));
      const most = Math.max(...sizes);
      const lines = [...people.values()].filter((_, i) => sizes[i] === most).flat();
      // The oldest message among all of the person's devices goes. One device's line may hold only an unsent message.
      const line = maxBy(lines, ({ entries }) => -(entries[0]?.order ?? Infinity))!;
      if (isSpared(line.entries[0]!)) break;
      const oldest = line.entries.shift()!;
      raise(line, Math.max(line.floor, oldest.number));
      this.#resize(line, -1, -bytesOf(oldest));
      dropped.push(oldest);
    }
    return dropped;
  }

  /** Prunes an author's messages up to a number, also those that have yet to arrive. @returns the dropped messages */
  dropUpTo(author: PeerId, number: number): readonly Entry[] {
    const line = this.#lines.get(author) ?? { floor: 0, high: 0, gaps: [], entries: [], bytes: 0 };
    this.#lines.set(author, line);
    const gone = line.entries.splice(0, lowerBound(line.entries, number + 1));
    for (const entry of gone) this.#resize(line, -1, -bytesOf(entry));
    line.high = Math.max(line.high, number);
    raise(line, Math.max(line.floor, number));
    return gone;
  }

  /** An author's floor: the sequence number up to which its messages were pruned, and are not fetched again. */
  floor(author: PeerId): number {
    return this.#lines.get(author)?.floor ?? 0;
  }

  /**
   * Drops messages that no longer count, because the members changed. If they count again later, anti-entropy fetches
   * them again.
   * @returns the dropped messages
   */
  recount(): readonly Entry[] {
    const dropped: Entry[] = [];
    for (const [author, line] of this.#lines) {
      const last = this.#countsUpTo(author);
      if (line.high <= last) continue;
      const gone = line.entries.splice(lowerBound(line.entries, last + 1));
      for (const entry of gone) this.#resize(line, -1, -bytesOf(entry));
      line.high = last;
      line.floor = Math.min(line.floor, last);
      line.gaps = line.gaps.filter(([from]) => from <= last).map(([from, to]) => [from, Math.min(to, last)]);
      for (const entry of merged(gone, this.apps.dropAfter(author, last))) dropped.push(loaded(entry));
    }
    return dropped;
  }

  /** The version vector. */
  summary(): VersionVector {
    let room = MAX_SUMMARY_GAPS;
    return Object.fromEntries(
      [...this.#lines].map(([author, line]) => {
        const { gaps } = line;
        const count = Math.min(gaps.length, room, MAX_GAPS);
        room -= count;
        return [author, summaryOf(line, gaps, count)];
      }),
    );
  }

  /** One author's line of the {@link summary}, with all its gaps, however many the other authors have. */
  lineOf(author: PeerId): readonly number[] | undefined {
    const line = this.#lines.get(author);
    return line && summaryOf(line, line.gaps, MAX_GAPS);
  }

  /**
   * Whether a member with this summary has a message that this log lacks.
   * @param orHad also counts messages that the member has pruned
   */
  lacks(theirs: unknown, orHad: boolean = false): boolean {
    for (const [author, { floor, high, gaps }] of linesOf(theirs)) {
      const ours = this.#lines.get(author) ?? NOTHING;
      const last = Math.min(high, this.#countsUpTo(author));
      const wanted = [...ours.gaps, [ours.high + 1, last] as const];
      if (wanted.some(([from, to]) => isLeft([Math.max(from, orHad ? 1 : floor + 1), Math.min(to, last)], gaps)))
        return true;
    }
    return false;
  }

  /** The sum of all authors' highest sequence numbers. */
  get highSum(): number {
    return [...this.#lines.values()].reduce((sum, { high }) => sum + high, 0);
  }

  /** The authors of whom this summary knows a later entry than the log does, whether or not its holder has that. */
  authorsAhead(theirs: unknown): readonly PeerId[] {
    return [...linesOf(theirs)].flatMap(([author, { floor, high }]) =>
      Math.min(high, this.#countsUpTo(author)) > Math.max(floor, this.high(author)) ? author : [],
    );
  }

  /** By how much a member with this summary would raise {@link highSum}. */
  countAhead(theirs: unknown): number {
    let count = 0;
    for (const [author, { high }] of linesOf(theirs))
      count += Math.max(0, Math.min(high, this.#countsUpTo(author)) - (this.#lines.get(author)?.high ?? 0));
    return count;
  }

  /**
   * The oldest messages that a member lacks, by author: as many as fit `maxBytes`, and at least one. The cut is at one
   * timestamp for all authors, so that the next delta rolls no object back.
   */
  missing(theirs: unknown, maxBytes: number): readonly Entry[] {
    const byAuthor = new Map([...this.#lines.keys()].map((author) => [author, new Array<Entry>()]));
    for (const entry of this.#oldestMissing(linesOf(theirs), maxBytes)) byAuthor.get(entry.author)!.push(entry);
    return [...byAuthor.values()].flat();
  }

  /** Merges the authors' logs by timestamp. */
  #oldestMissing(lines: ReadonlyMap<PeerId, Line>, maxBytes: number): readonly Entry[] {
    const heads = [...this.#lines.keys()].flatMap((author) => this.#nextMissing(lines, author, 0) ?? []);
    const found: Entry[] = [];
    for (let bytes = 0; heads.length > 0;) {
      const entry = maxBy(heads, ({ order }) => -order)!;
      const next = this.#nextMissing(lines, entry.author, entry.number);
      heads.splice(heads.indexOf(entry), 1, ...(next === undefined ? [] : [next]));
      bytes += entry.signed.length;
      if (bytes > maxBytes && found.length > 0) return toEndOfBlock(found);
      found.push(entry);
    }
    return found;
  }

  /** The first missing entry above `after`. Steps through stored entries, since the peer's gaps may be huge. */
  #nextMissing(lines: ReadonlyMap<PeerId, Line>, author: PeerId, after: number): Entry | undefined {
    const line = lines.get(author) ?? NOTHING;
    let entry = this.next(author, lastHad(line, after));
    while (entry !== undefined && has(line, entry.number)) entry = this.next(author, lastHad(line, entry.number));
    return entry && loaded(entry);
  }

  #resize(line: StoredLine, count: number, bytes: number): void {
    this.count += count;
    this.bytes += bytes;
    line.bytes += bytes;
    assert(line.entries.length <= this.count && line.bytes >= 0, 'the totals of a log cover each of its authors');
    assert(line.floor <= line.high, 'no message is dropped for good before it is known');
  }
}

/** Shortens a delta by half at most, so that the receiver can save its last block at once. */
function toEndOfBlock(entries: readonly Entry[]): readonly Entry[] {
  const end = 1 + entries.findLastIndex(({ number }) => number % BLOCK === 0);
  return 2 * end >= entries.length ? entries.slice(0, end) : entries;
}

/** The end of the run of sequence numbers above `after` that a member has, or `after` if it lacks the next. */
function lastHad({ floor, high, gaps }: Line, after: number): number {
  let last = high;
  for (const [from, to] of gaps) if (to > after) last = Math.min(last, from - 1);
  return Math.max(after, floor, last);
}

function orderOf(entry: Entry | undefined): number {
  return entry?.order ?? 0;
}

/** The database key of an author's floor: the sequence number up to which its messages were pruned. */
export function floorKey(author: PeerId): string {
  return `floor/${author}`;
}

/** The size of an entry. Reading `signed` would decode a saved entry, so `size` comes first. */
function bytesOf(entry: Entry): number {
  return entry.size ?? entry.signed.length;
}

/** Whether the line has the message, or had it before pruning. */
function has({ floor, high, gaps }: Line, number: number): boolean {
  return number <= floor || (number <= high && !gaps.some(([from, to]) => from <= number && number <= to));
}

/** Marks an author's messages up to `floor` as pruned, so that the gaps among them are no longer requested. */
function raise(line: StoredLine, floor: number): void {
  line.floor = floor;
  line.gaps = line.gaps.filter(([, to]) => to > floor).map(([from, to]) => [Math.max(from, floor + 1), to]);
}

function without([from, to]: Range, number: number): Range[] {
  if (number < from || number > to) return [[from, to]];
  const rest: Range[] = [
    [from, number - 1],
    [number + 1, to],
  ];
  return rest.filter(([first, last]) => first <= last);
}

/** Whether any sequence number in the range `from` to `to` lies outside all of the given gaps. */
function isLeft([from, to]: Range, gaps: readonly Range[]): boolean {
  let next = from;
  for (const [first, last] of gaps) if (first <= next && next <= last) next = last + 1;
  return next <= to;
}

/** The id of a message. The number is padded, so that one author's ids sort as text. */
export function idOf(author: PeerId, number: number): string {
  return `${author}/${String(number).padStart(16, '0')}`;
}
