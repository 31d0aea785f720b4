/**
 * Manages app entries, which the apps that run in a group write to its message log. It enforces their storage quota,
 * and asks members for missing ones. It also saves the entries that became invalid when their author was removed from
 * the group, so that an app that was not running at the time can be told later.
 */
import { isPeerId, type PeerId } from '../../../base/ids.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import type { AppEntryLog } from './app-entry-log.ts';
import { isPlain, LazilyDecodedEntry } from './lazily-decoded-entry.ts';
import { BLOCK, indexOf, numbersOf } from './blocks.ts';
import type { SavedEntryReader } from './saved-entry-reader.ts';
import { lowerBound } from './sorted-entry-lists.ts';
import type { Entry, MessageLog, MessageFields } from './message-log.ts';
import type { EventOutcome } from '../core/event-outcome.ts';
import type { Cut } from '../membership/membership-log.ts';
import type { VoidQuota } from '../roles/void-quota.ts';
import { appBlocksKey, closedBlocksKey, mixedBlockKey } from '../core/group-storage.ts';
import type { AskedReplica, AntiEntropy } from '../sync/anti-entropy.ts';
import { listOf } from './wire-format-codecs.ts';

/** The name of the replica that fills holes: app entries that this device knows of, and lacks. */
export const APP_HOLES = 'app-holes';
/** The key of the newest revoked entries, which are saved for agents that did not run at the time. */
const REVOKED = 'revoked';
/** The most bytes of revoked entries that are saved (our choice: thousands of small entries). */
const MAX_REVOKED_BYTES: number = 2 ** 20;
/** This device stops writing app entries at this share of `limits.maxLogBytes`. Chat has its own, of at most half. */
const WRITE_SHARE = 1 / 4;
/** The share up to which others' app entries are stored. Above `WRITE_SHARE`, since devices write concurrently. */
const STORE_SHARE = 3 / 8;
/** The most holes in one request (our choice: they fit one sync message). */
const MAX_ASKED = 128;
/** Ticks until the same neighbours are asked for the same holes again (our choice: a minute). */
const REPAIR_TICKS = 12;

export interface AppEntriesPort {
  readonly our: PeerId;
  readonly log: MessageLog;
  readonly saved: ReadonlyMap<string, unknown>;
  readonly maxLogBytes: number;
  /** Whether this device has run out of disk quota, and has therefore stopped storing the entries of other devices. */
  isFull(): boolean;
  voids(): VoidQuota | undefined;
  liftedCuts(): readonly Cut[];
  /** Decodes signed entries, and returns those whose signatures are valid. */
  read(list: readonly Uint8Array[]): readonly Entry[];
  readonly reader: SavedEntryReader;
  outcome(): EventOutcome;
}

/** A requested range of one author's app entries, by sequence number: `after` is excluded, and `upTo` included. */
type Span = readonly [author: PeerId, after: number, upTo: number];

export class AppEntryManager {
  readonly log: AppEntryLog<Entry>;
  /** The quota that all apps of the group share, in bytes. */
  readonly maxBytes: number;
  /** An upper bound on the size of this device's app entries that wait for the next event, in bytes. */
  pendingBytes = 0;
  readonly #port: AppEntriesPort;
  /** Lists of block indexes by their saved key. They are cached, since the saved values change only after the event. */
  readonly #blocks = new Map<string, readonly number[]>();
  /** Authors who are already recorded on disk as having written app entries. */
  readonly #marked = new Set<PeerId>();
  /** Entries that the current event has added. */
  readonly #added: Entry[] = [];
  #revoked: readonly Entry[] = [];
  /** The plain entries of each block that the current event has completed. */
  #joined: (readonly Entry[])[] = [];
  /** The same of the previous event. Its saves can be read, so these entries can leave RAM. */
  #saved: (readonly Entry[])[] = [];
  #wasComplete: boolean | undefined;
  #lastRepair = { request: '', ticks: 0 };

  constructor(port: AppEntriesPort) {
    this.#port = port;
    this.log = port.log.apps;
    this.maxBytes = Math.floor(port.maxLogBytes * WRITE_SHARE);
  }

  /** Whether this device stores every app entry that it knows of. */
  get isComplete(): boolean {
    return (this.log.holes.size === 0 || this.#holes.length === 0) && !this.#port.isFull();
  }

  /** The missing entries that are not void. */
  get #holes(): readonly (readonly [PeerId, number])[] {
    const voids = this.#port.voids();
    return [...this.log.holes].flatMap(([author, holes]) =>
      [...holes].filter((hole) => voids?.excuses(author, hole) !== true).map((hole) => [author, hole] as const),
    );
  }

  /** Whether the quotas allow storing this app entry of another device. */
  hasRoomFor(entry: Entry): boolean {
    return this.#hasRoom && this.#port.voids()?.hasRoomFor(entry, this.maxBytes) !== false;
  }

  get #hasRoom(): boolean {
    return this.log.bytes < this.#port.maxLogBytes * STORE_SHARE;
  }

  /** The newest entries that a removal has revoked, as their authors signed them. */
  get revoked(): readonly Uint8Array[] {
    return (this.#port.saved.get(REVOKED) ?? []) as readonly Uint8Array[];
  }

  /** Adds the number of this device's last app entry to a new message, so that receivers can detect a hole. */
  linked(fields: MessageFields): MessageFields {
    const previousApp = this.log.lines.get(this.#port.our)?.at(-1)?.number;
    return previousApp === undefined ? fields : Object.assign({}, fields, { previousApp });
  }

  added(entry: Entry): void {
    this.#added.push(entry);
    if (this.#marked.has(entry.author)) return;
    this.#marked.add(entry.author);
    const key = appBlocksKey(entry.author);
    if (this.#blocksAt(key) === undefined) this.#saveBlocks(key, []);
  }

  joined(author: PeerId, index: number): void {
    const [plain, others]: [Entry[], number[]] = [[], []];
    for (const number of numbersOf(index)) {
      const entry = this.log.get(author, number);
      if (entry !== undefined && isPlain(entry)) plain.push(entry);
      else others.push(number);
    }
    this.#note(closedBlocksKey(author), index, others.length === 0);
    if (plain.length === 0) return;
    const key = mixedBlockKey(author, index);
    const isNoted = this.#port.saved.has(key) && plain.every(({ isUnloaded }) => isUnloaded);
    if (others.length > 0 && !isNoted) this.#port.outcome().saves.push([key, others]);
    this.#joined.push(plain);
  }

  revoke(entries: readonly Entry[]): void {
    if (entries.length === 0) return;
    // The author may use these numbers again, for other kinds of entries.
    for (const { author, number } of entries) {
      this.#note(closedBlocksKey(author), indexOf(number), false);
      this.#port.outcome().saves.push([mixedBlockKey(author, indexOf(number)), undefined]);
    }
    this.#revoked = this.#revoked.concat(entries);
    const all = this.revoked.concat(this.#revoked.map(({ signed }) => signed));
    this.#port.outcome().saves.push([REVOKED, newest(all, MAX_REVOKED_BYTES)]);
  }

  /** Reports added and revoked entries, and a change of {@link isComplete}. Call it at the end of each event. */
  flush(): void {
    const { isComplete } = this;
    this.pendingBytes = 0;
    if (this.#added.length + this.#revoked.length > 0 || isComplete !== (this.#wasComplete ?? true)) {
      const added = this.#added.splice(0).filter((entry) => this.log.get(entry.author, entry.number) === entry);
      this.#port.outcome().updates.push({ type: 'apps', added, revoked: this.#revoked });
      this.#revoked = [];
    }
    this.#wasComplete = isComplete;
    for (const entries of this.#saved) this.#unload(entries);
    [this.#saved, this.#joined] = [this.#joined, []];
  }

  #unload(entries: readonly Entry[]): void {
    const run = { author: entries[0]!.author, count: BLOCK, read: this.#port.reader.read };
    for (const entry of entries)
      this.log.replace(entry, (size) => new LazilyDecodedEntry(run, entry.number, size, true));
  }

  /** Whether to request the holes now, which waits until anti-entropy has caught up. Call it at each tick. */
  isRepairDue({ isCaughtUp, neighbours }: Pick<AntiEntropy, 'isCaughtUp' | 'neighbours'>): boolean {
    const wanted = this.#wanted;
    if (wanted.length === 0 || !isCaughtUp) return false;
    const request = [...wanted, ...neighbours.toSorted()].join();
    if (request === this.#lastRepair.request && (this.#lastRepair.ticks += 1) < REPAIR_TICKS) return false;
    this.#lastRepair = { request, ticks: 0 };
    return true;
  }

  /**
   * The replica that fills holes. It brings the entries that the log's replica does not: those below the floor of the
   * asker or of the sender.
   * @param take stores an entry, and returns whether it is new
   */
  replica(take: (entry: Entry) => boolean): AskedReplica {
    return {
      summary: () => undefined,
      lacks: () => false,
      request: () => this.#wanted,
      missing: (request, maxBytes) => {
        // The delta has the newest part of each span, so that its first entry names the next hole.
        const list: Uint8Array[] = [];
        let room = maxBytes;
        for (const [author, after, upTo] of (Array.isArray(request) ? request : [])
          .slice(0, MAX_ASKED)
          .filter(isSpan)) {
          const line = this.log.by(author, after);
          for (let at = lowerBound(line, upTo + 1) - 1; room > 0 && (line[at]?.number ?? after) > after; at -= 1) {
            list.push(line[at]!.signed);
            room -= line[at]!.signed.length;
          }
        }
        return list.length === 0 ? undefined : encodePayload(list.reverse(), Infinity);
      },
      merge: (bytes) => this.#port.read(listOf(bytes)).filter(take).length > 0,
    };
  }

  get #wanted(): readonly Span[] {
    if (!this.#hasRoom || this.#port.isFull()) return [];
    const holes = this.#holes.slice(0, MAX_ASKED).map(([author, hole]): Span => {
      const line = this.log.by(author);
      return [author, line[lowerBound(line, hole) - 1]?.number ?? 0, hole];
    });
    return [...holes, ...this.#behindCuts].slice(0, MAX_ASKED);
  }

  /** No message names the entries that a new invite has revived, and the log does not fetch them below its floor. */
  get #behindCuts(): readonly Span[] {
    return this.#port.liftedCuts().flatMap(({ device, upTo }): readonly Span[] => {
      const floor = this.#port.log.floor(device);
      const last = floor > upTo ? Math.min(floor, (this.log.next(device, upTo)?.number ?? Infinity) - 1) : upTo;
      return last > upTo ? [[device, upTo, last]] : [];
    });
  }

  /** Lists or unlists a block. A block may be rebuilt from other entries, since a removed member can reuse numbers. */
  #note(key: string, index: number, isListed: boolean): void {
    const indexes = this.#blocksAt(key) ?? [];
    if (indexes.includes(index) !== isListed)
      this.#saveBlocks(key, isListed ? [...indexes, index] : indexes.filter((other) => other !== index));
  }

  #blocksAt(key: string): readonly number[] | undefined {
    return this.#blocks.get(key) ?? (this.#port.saved.get(key) as readonly number[] | undefined);
  }

  #saveBlocks(key: string, indexes: readonly number[]): void {
    this.#blocks.set(key, indexes);
    this.#port.outcome().saves.push([key, indexes]);
  }
}

function isSpan(span: unknown): span is Span {
  return Array.isArray(span) && isPeerId(span[0]) && Number.isSafeInteger(span[1]) && Number.isSafeInteger(span[2]);
}

function newest(list: readonly Uint8Array[], maxBytes: number): readonly Uint8Array[] {
  let bytes = 0;
  return list.slice(list.findLastIndex(({ length }) => (bytes += length) > maxBytes) + 1);
}
