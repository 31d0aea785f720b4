/**
 * The write path of a group's messages: it erases the content of those that were taken back, writes each to the log and
 * to disk, detects equivocation, and enforces the retention limits. docs/protocol/messages.md has the rules.
 */
import { isPeerId, type PeerId } from '../../../base/ids.ts';
import { AppEntryManager } from './app-entry-manager.ts';
import { isOfApp } from './app-entry-log.ts';
import { Blocks } from './blocks.ts';
import { SavedEntryReader } from './saved-entry-reader.ts';
import type { Eraser } from './erasure/eraser.ts';
import { brokenKey } from './fork-repair.ts';
import { floorKey, type Entry, type MessageLog } from './message-log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { isUpgradeNotice } from './upgrade-notice.ts';
import type { EventOutcome } from '../core/event-outcome.ts';
import type { GroupProtocol } from '../protocol-versions.ts';
import { ChatQuota, KEEP_ALL, type ChatLimits, type Retention } from './retention.ts';
import { Tombstones, TOMBSTONES, type TombstonesPort } from './tombstones.ts';
import type { VoidQuota } from '../roles/void-quota.ts';
import { HAS_UNREADABLE } from '../core/group-storage.ts';
import { isLinkTo } from '../keys/keyring.ts';
import { withDense } from './wire-format-codecs.ts';

/** The share of its stored message bytes that a device retains when it runs out of disk quota (our choice). */
const STILL_FITS = 0.8;
/** Below this many bytes, a full device stores no messages of others (our choice: a message with a small photo). */
const MIN_RETAINED_BYTES: number = 64 * 1_024;
/**
 * The most upgrade notices that are exempt from retention (our choice). Only members who upgrade concurrently send more
 * than one for each protocol version.
 */
const MAX_NOTICES = 8;

/** The group's saved values, and the domain-separation prefixes (`contexts`) under which its messages are signed. */
interface Stored extends ChatLimits {
  readonly saved: ReadonlyMap<string, unknown>;
  readonly contexts: readonly Uint8Array[];
  /** Called when the set of tombstones has changed. */
  tombstonesChanged(): void;
  /** Has the content of this entry purged from the database's files, and redacted at keepers. */
  erased(author: PeerId, number: number): void;
  /** Whether the entry is unconfirmed. */
  isUnsent(entry: Entry): boolean;
}

export class MessageStore {
  readonly #our: PeerId;
  readonly #log: MessageLog;
  readonly #members: MembershipLog;
  /** `undefined` if this version of the group protocol only hides messages. */
  readonly #eraser: Eraser | undefined;
  readonly #outcome: () => EventOutcome;
  readonly #isUnsent: Stored['isUnsent'];
  #retention: Retention;
  readonly quota: ChatQuota;
  readonly blocks: Blocks;
  readonly tombstones: Tombstones;
  readonly apps: AppEntryManager;
  /** The quota for entries of readers, which the app never sees. It is set only in a group with roles. */
  voids: VoidQuota | undefined;
  /** The entries of the current event that have yet to be reported to the handle. */
  #fresh: Entry[] = [];
  /** The entries that this event has erased, as they were before. The app is told that these were dropped. */
  readonly #replaced: Entry[] = [];
  /**
   * The upgrade notices that are exempt from retention. `undefined` until the log first exceeds its limits, since
   * finding them decodes every entry.
   */
  #notices: Entry[] | undefined;

  /** @param outcome returns the effects of the current event */
  constructor(
    our: PeerId,
    log: MessageLog,
    members: MembershipLog,
    protocol: GroupProtocol,
    retention: Retention,
    outcome: () => EventOutcome,
    { saved, contexts, maxSavedBytes, maxLogBytes, tombstonesChanged, erased, isUnsent }: Stored,
  ) {
    [this.#our, this.#log, this.#members] = [our, log, members];
    this.#retention = retention;
    this.quota = new ChatQuota({ maxSavedBytes, maxLogBytes });
    this.#outcome = outcome;
    this.#isUnsent = isUnsent;
    this.blocks = new Blocks({
      get: (author, number) => log.get(author, number),
      save: (key, value) => this.#save(key, value),
      joined: (author, index) => this.apps.joined(author, index),
    });
    this.apps = new AppEntryManager({
      our,
      log,
      saved,
      maxLogBytes,
      isFull: () => this.#retention.isFull === true,
      voids: () => this.voids,
      liftedCuts: () => members.liftedCuts,
      reader: new SavedEntryReader(saved, protocol.messages),
      read: (list) => protocol.messages.entriesIn(list, contexts),
      outcome,
    });
    const isOutsideLog = ({ author, number }: Entry): boolean => log.get(author, number) === undefined;
    const port: TombstonesPort = {
      personOf: (device) => members.members.get(device)?.person,
      read: (list) => protocol.messages.entriesIn(list, contexts),
      save: (list) => {
        this.#save(TOMBSTONES, list);
        tombstonesChanged();
      },
      came: (entries) => {
        this.#eraser?.retained(entries, true);
        this.#fresh.push(...entries.filter(isOutsideLog));
      },
      evicted: (entries) => {
        this.#eraser?.dropped(entries);
        this.#notifyDropped(entries.filter(isOutsideLog));
      },
    };
    const tombstones = (saved.get(TOMBSTONES) ?? []) as readonly Uint8Array[];
    this.tombstones = new Tombstones(
      port,
      tombstones.flatMap((signed) => protocol.messages.entryOf(signed) ?? []),
    );
    this.#eraser = protocol.eraser?.({
      our,
      log,
      members,
      saved,
      erased,
      tombstones: () => this.tombstones.entries,
      save: (key, value) => this.#save(key, value),
      replace: (entry, rest) => this.#replace(entry, rest),
      take: (entry) => this.take(entry, entry.seenAt!),
      trim: (author) => this.blocks.trim(author, log.floor(author)),
    });
  }

  /** All entries that the app may read, tombstones included. Each author's are sorted by number. */
  get entries(): readonly Entry[] {
    const all = this.#log.entries;
    // Filtering decodes every entry, which takes longer than the rest of a start, so it is skipped if possible.
    const entries = this.#log.hasUnreadable ? all.filter(({ isUnreadable }) => isUnreadable !== true) : all;
    const more = this.tombstones.entries.filter(({ author, number }) => this.#log.get(author, number) === undefined);
    if (more.length === 0) return entries;
    return [...entries, ...more].sort((a, b) =>
      a.author === b.author ? a.number - b.number : a.author < b.author ? -1 : 1,
    );
  }

  /** Whether the chat has used its quota, so that this device may add only take-backs to it. */
  get isAtQuota(): boolean {
    return this.#boundBytes >= this.quota.maxBytes;
  }

  /** The bytes that count against the quota: none if the retention evicts by bytes. */
  get #boundBytes(): number {
    return this.#retention.bytes === KEEP_ALL.bytes ? this.#log.bytes : 0;
  }

  get #limits(): Retention {
    return this.#retention.bytes === KEEP_ALL.bytes
      ? { ...this.#retention, bytes: this.quota.ceiling }
      : this.#retention;
  }

  get retention(): Retention {
    return this.#retention;
  }

  set retention(keep: Retention) {
    this.#retention = keep;
    this.prune();
  }

  /**
   * Warns the app that the device is full, and returns 80 % of the log's size as the new retention. Below 64 KiB, it
   * stores no messages of others.
   */
  shrink(): Retention {
    const bytes = Math.floor(this.#log.bytes * STILL_FITS);
    const isFull = bytes < MIN_RETAINED_BYTES || this.#retention.isFull === true;
    const reason = `this device is full, so it ${isFull ? 'stores no messages of others' : 'stores fewer messages'}`;
    this.#outcome().updates.push({ type: 'event', event: { name: 'not-saved', reason } });
    return { ...this.#retention, ...(isFull ? { isFull } : { bytes }) };
  }

  /** False for an entry without content, unless it holds a take-back by the same person. */
  accepts(entry: Entry): boolean {
    return this.#eraser?.accepts(entry) !== false;
  }

  /** Stores a verified message. @returns whether it is stored now, and was not before */
  take(given: Entry, nowMs: number): boolean {
    const arrived = seen(given, nowMs);
    const entry = this.#eraser === undefined ? arrived : this.#eraser.arrived(arrived);
    return entry !== undefined && this.#store(entry, given.follows);
  }

  /** Adds and saves an entry, and checks its hash links. For `follows`, see {@link Entry.follows}. */
  #store(entry: Entry, follows: Uint8Array | undefined): boolean {
    const { author, number, signed: bytes } = entry;
    if (this.#retention.isFull === true && author !== this.#our) {
      if (!isOfApp(entry)) this.#fresh.push(entry);
      return false;
    }
    const { hasUnreadable } = this.#log;
    const hasRoom = !isOfApp(entry) || author === this.#our || this.apps.hasRoomFor(entry);
    if (!this.#log.add(entry, hasRoom)) return false;
    if (!hasRoom) return true;
    this.voids?.changed([entry]);
    if (this.#log.hasUnreadable && !hasUnreadable) this.#save(HAS_UNREADABLE, true);
    this.blocks.save(author, number, bytes.length);
    this.#eraser?.stored(entry);
    if (isOfApp(entry)) this.apps.added(entry);
    else if (entry.isUnreadable !== true) this.#fresh.push(entry);
    this.#noteIfUpgradeNotice(entry);
    const before = this.#log.get(author, number - 1);
    if (follows === undefined || follows !== before?.signed) this.#compare(before, entry);
    this.#compare(entry, this.#log.get(author, number + 1));
    this.prune();
    this.blocks.join();
    return true;
  }

  /** For an upgrade notice: exempts it from retention. */
  #noteIfUpgradeNotice(entry: Entry): void {
    if (isUpgradeNotice(entry)) this.#notices?.push(entry);
  }

  /** Drops the messages that no longer count after a change of the members. @returns the dropped messages */
  recount(): readonly Entry[] {
    const dropped = this.#log.recount();
    this.#drop(dropped, false);
    const unproven = this.#eraser?.recount() ?? [];
    for (const entry of unproven) this.#log.remove(entry);
    this.#drop(unproven, false);
    return [...dropped, ...unproven];
  }

  /** Applies the event's take-backs, saves its messages, and reports them. Call it at the end of each event. */
  flush(): void {
    if (this.#eraser?.flush() === true) {
      // A take-back may be longer than the content that it replaces.
      this.prune();
      this.blocks.join();
    }
    this.#eraser?.saveIndex();
    this.blocks.flush();
    this.apps.flush();
    if (this.#fresh.length > 0) this.reviewQuota();
    this.#notifyFresh();
  }

  /** Warns the app if the chat has reached its quota, or nearly. Call it at each tick, too, for the start's warning. */
  reviewQuota(): void {
    const warning = this.quota.review(this.#boundBytes);
    if (warning !== undefined) this.#outcome().updates.push({ type: 'event', event: warning });
  }

  #notifyFresh(): void {
    if (this.#replaced.length > 0) this.#notifyDropped(this.#replaced.splice(0));
    if (this.#fresh.length > 0) this.#outcome().updates.push({ type: 'messages', entries: this.#fresh.splice(0) });
  }

  /** Checks the hash link between consecutive messages of an author, and reports a mismatch as equivocation. */
  #compare(before: Entry | undefined, after: Entry | undefined): void {
    if (before === undefined || after === undefined || after.link === '' || isLinkTo(after.link, before.signed)) return;
    this.#save(brokenKey(after.author), before.number);
    const person = this.#members.members.get(after.author)?.person ?? after.author;
    const reason = `signed two different messages with the number ${before.number}`;
    this.#outcome().updates.push({ type: 'event', event: { name: 'two-faced', person, reason } });
  }

  /** Erases an entry. The handle sees a drop and then a new entry, so that no cache retains the content. */
  #replace(entry: Entry, erased: Entry): void {
    this.#log.replace(erased);
    this.voids?.changed([erased]);
    this.blocks.replace(entry.author, entry.number);
    this.#replaced.push(entry);
    this.#fresh.push(erased);
  }

  get isOverfull(): boolean {
    const { messages, bytes } = this.#limits;
    return this.#log.count > messages || this.#log.bytes > bytes;
  }

  /** Evicts the messages beyond the retention limits, except unconfirmed ones. */
  prune(): void {
    const limits = this.#limits;
    const voids = this.voids?.prune(limits) ?? [];
    const { messages, bytes } = this.voids?.beside(limits) ?? limits;
    if (voids.length === 0 && this.#log.count <= messages && this.#log.bytes <= bytes) return;
    this.#reportDisplaced(voids);
    const dropped = [...voids, ...this.#evict(messages, bytes)];
    const floors = new Set<PeerId>();
    for (const entry of dropped) {
      const target = this.#changedBy(entry);
      if (target === undefined) continue;
      // Without its take-back or its edit, the original would show again.
      dropped.push(...this.#log.dropUpTo(...target));
      floors.add(target[0]);
    }
    this.#drop(dropped, true);
    for (const author of floors) this.#save(floorKey(author), this.#log.floor(author));
  }

  /** A log has one floor for each author, so a reader's valid messages go with their void ones. */
  #reportDisplaced(dropped: readonly Entry[]): void {
    const { members, roles } = this.#members;
    const valid = dropped.filter(({ author, number }) => roles?.isVoid(author, number) === false);
    const reason = 'this reader has sent more void messages than this device stores, which evicted their earlier ones';
    for (const person of new Set(valid.map(({ author }) => members.get(author)?.person ?? author)))
      this.#outcome().updates.push({ type: 'event', event: { name: 'revoked', person, reason } });
  }

  /**
   * Evicts messages until the log is within these limits. Upgrade notices do not count, since the app neither sent nor
   * sees them. Limits of zero empty the log.
   * @returns the evicted entries
   */
  #evict(messages: number, bytes: number): readonly Entry[] {
    const log = this.#log;
    const personOf = (author: PeerId): PeerId => this.#members.members.get(author)?.person ?? author;
    if (messages === 0) return log.prune(0, bytes, personOf);
    const notices = (this.#notices ?? log.entries.filter(isUpgradeNotice))
      .filter((notice) => log.get(notice.author, notice.number) === notice)
      .slice(0, MAX_NOTICES);
    this.#notices = notices;
    const maxBytes = notices.reduce((sum, { signed }) => sum + signed.length, bytes);
    const evicted = log.prune(messages + notices.length, maxBytes, personOf, this.#isUnsent);
    // Evicting a notice frees no room for messages, so the log may still exceed its limits.
    return evicted.some((entry) => notices.includes(entry)) ? [...evicted, ...this.#evict(messages, bytes)] : evicted;
  }

  /** The message of another device of the same person that this entry edits or takes back. */
  #changedBy(entry: Entry): readonly [author: PeerId, number: number] | undefined {
    const { members } = this.#members;
    const [author, digits] = entry.changes?.id.split('/') ?? [];
    const number = Number(digits);
    if (!isPeerId(author) || author === entry.author || !Number.isSafeInteger(number)) return undefined;
    const isOwn = members.has(author) && members.get(author)?.person === members.get(entry.author)?.person;
    return isOwn && number > this.#log.floor(author) ? [author, number] : undefined;
  }

  /**
   * Deletes entries that have left the log, and retains their take-backs.
   * @param forGood true if they were pruned, and must not come back
   */
  #drop(entries: readonly Entry[], forGood: boolean): void {
    if (entries.length === 0) return;
    this.voids?.changed(entries);
    if (!forGood) this.#outcome().isErasure = true;
    for (const entry of entries) this.#eraser?.files[forGood ? 'pruned' : 'revoked'](entry);
    // One event can bring more messages than the log holds. The app still gets each of them before it is pruned.
    if (forGood && entries.some((entry) => this.#fresh.includes(entry))) this.#notifyFresh();
    for (const { author, number } of entries) {
      // Whole blocks may go, unless the author has app entries, which share blocks with chat and are never pruned.
      this.blocks.drop(author, number, forGood && !this.#log.apps.lines.has(author));
      if (forGood) this.#save(floorKey(author), number);
    }
    this.apps.revoke(entries.filter(isOfApp));
    const chat = entries.filter((entry) => !isOfApp(entry));
    this.#eraser?.dropped(chat);
    const tombstones = new Set(this.tombstones.retain(chat));
    this.#eraser?.retained([...tombstones], false);
    this.#notifyDropped(chat.filter((entry) => !tombstones.has(entry)));
  }

  #notifyDropped(entries: readonly Entry[]): void {
    if (entries.length === 0) return;
    const dropped = new Set(entries);
    this.#fresh = this.#fresh.filter((entry) => !dropped.has(entry));
    this.#outcome().updates.push({ type: 'dropped', entries });
  }

  #save(key: string, value: unknown): void {
    this.#outcome().saves.push([key, value]);
  }
}

/** Copies a plain entry field by field, ten times faster than a spread. A new field of `Entry` must be listed here. */
function seen(given: Entry, seenAt: number): Entry {
  if (isRare(given)) return withDense(Object.assign({}, given, { seenAt, follows: undefined }), given.dense);
  const { author, number, at, order, data, link, signed, previousApp, changes } = given;
  if (changes !== undefined) return { author, number, at, order, data, link, signed, seenAt, previousApp, changes };
  if (previousApp !== undefined) return { author, number, at, order, data, link, signed, seenAt, previousApp };
  return { author, number, at, order, data, link, signed, seenAt };
}

function isRare({ origin, dense, takeBack, isBlank, isUnreadable, size }: Entry): boolean {
  return (
    dense !== undefined ||
    origin !== undefined ||
    takeBack !== undefined ||
    isBlank === true ||
    isUnreadable === true ||
    size !== undefined
  );
}
