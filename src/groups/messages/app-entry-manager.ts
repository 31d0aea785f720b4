/**
 * Manages app entries, which the apps that run in a group write to its message log: enforces their quota, asks members
 * for missing ones (holes), and saves those that a removal has revoked.
 */
import { attachmentsIn } from '../files/attachment.ts';
import { isPeerId } from '../../base/ids.ts';
import type { PeerId } from '../../base/ids.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import type { AppEntryLog } from './app-entry-log.ts';
import { numbersOf } from './storage-blocks.ts';
import { lowerBound } from './entry-binary-search-and-merge.ts';
import type { Entry, MessageLog, MessageFields } from './message-log.ts';
import type { EventOutcome } from '../core/event-outcome.ts';
import type { VoidQuota } from '../roles/void-quota.ts';
import { appBlocksKey, closedBlocksKey } from '../core/saved-group.ts';
import type { AskedReplica, AntiEntropy } from '../sync/anti-entropy.ts';
import { listOf } from './wire.ts';

/** The name of the anti-entropy replica that fetches holes: app entries that are known to exist, and are missing. */
export const APP_HOLES = 'app-holes';
/**
 * The database key of the newest app entries that stopped counting because their author was removed. They are saved so
 * that an app that was not running at the time can still be told.
 */
const REVOKED = 'revoked';
/**
 * The most bytes saved of app entries that stopped counting because their author was removed (our choice). Thousands of
 * small entries fit.
 */
const MAX_REVOKED_BYTES: number = 2 ** 20;
/**
 * The share of `limits.maxSavedBytes` up to which this device writes app entries. Ordinary messages may take half of
 * that limit.
 */
const WRITE_SHARE = 1 / 4;
/**
 * The share of `limits.maxSavedBytes` up to which this device stores app entries of others. It is above the share at
 * which a device stops writing its own, since concurrent writers can exceed that quota together.
 */
const STORE_SHARE = 3 / 8;
/**
 * The most missing app entries that one request names (our choice). A request of this size fits into one anti-entropy
 * message.
 */
const MAX_ASKED = 128;
/**
 * Ticks until the same neighbours are asked for the same missing app entries again (our choice). At 5 s a tick, that is
 * one minute.
 */
const REPAIR_TICKS = 12;

export interface AppEntriesPort {
  readonly our: PeerId;
  readonly log: MessageLog;
  readonly saved: ReadonlyMap<string, unknown>;
  readonly maxSavedBytes: number;
  /** Whether this device has run out of disk quota, and has therefore stopped storing the entries of other devices. */
  isFull(): boolean;
  voids(): VoidQuota | undefined;
  /** Decodes signed entries, and returns those whose signatures are valid. */
  read(list: readonly Uint8Array[]): readonly Entry[];
  outcome(): EventOutcome;
}

/** A requested range of one author's app entries, by sequence number: `after` is excluded, and `upTo` included. */
type Span = readonly [author: PeerId, after: number, upTo: number];

export class AppEntryManager {
  readonly log: AppEntryLog<Entry>;
  /** The quota that all apps of the group share, in bytes. */
  readonly maxBytes: number;
  /**
   * An upper bound on the bytes of app entries that local apps have submitted, and that are queued to be appended to
   * the log in one batch. They already count against the quota.
   */
  pendingBytes = 0;
  readonly #port: AppEntriesPort;
  /**
   * The lists that this object has saved, by database key. Each names the storage blocks of an author that hold only
   * app entries. They are cached, since the saved values show a write only after its event has ended.
   */
  readonly #blocks = new Map<string, readonly number[]>();
  /** Authors who are already recorded on disk as having written app entries. */
  readonly #marked = new Set<PeerId>();
  /** Entries that the current event has added. */
  readonly #added: Entry[] = [];
  #revoked: readonly Entry[] = [];
  #wasComplete: boolean | undefined;
  #lastRepair = { request: '', ticks: 0 };

  constructor(port: AppEntriesPort) {
    this.#port = port;
    this.log = port.log.apps;
    this.maxBytes = Math.floor(port.maxSavedBytes * WRITE_SHARE);
  }

  /** Whether this device stores every app entry that it knows of. */
  get isComplete(): boolean {
    return (this.log.holes.size === 0 || this.#holes.length === 0) && !this.#port.isFull();
  }

  /** The author and sequence number of each missing app entry, except void ones, which need not be fetched. */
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
    return this.log.bytes < this.#port.maxSavedBytes * STORE_SHARE;
  }

  /** The newest entries that a removal has revoked, as their authors signed them. */
  get revoked(): readonly Uint8Array[] {
    return (this.#port.saved.get(REVOKED) ?? []) as readonly Uint8Array[];
  }

  /**
   * Adds the sequence number of this device's last app entry to a new message, so that a receiver notices if it lacks
   * that entry.
   */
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
    const entries = numbersOf(index).map((number) => this.log.get(author, number));
    const isPure = !entries.includes(undefined);
    this.#note(appBlocksKey(author), index, isPure);
    this.#note(
      closedBlocksKey(author),
      index,
      isPure && attachmentsIn(entries.map((entry) => entry!.data)).length === 0,
    );
  }

  revoke(entries: readonly Entry[]): void {
    if (entries.length === 0) return;
    this.#revoked = this.#revoked.concat(entries);
    const all = this.revoked.concat(this.#revoked.map(({ signed }) => signed));
    this.#port.outcome().saves.push([REVOKED, newest(all, MAX_REVOKED_BYTES)]);
  }

  /**
   * Reports the app entries that were added or stopped counting, and whether any known entry is missing, if that has
   * changed. Call it at the end of each event.
   */
  flush(): void {
    const { isComplete } = this;
    this.pendingBytes = 0;
    if (this.#added.length + this.#revoked.length > 0 || isComplete !== (this.#wasComplete ?? true)) {
      const added = this.#added.splice(0).filter((entry) => this.log.get(entry.author, entry.number) === entry);
      this.#port.outcome().updates.push({ type: 'apps', added, revoked: this.#revoked });
      this.#revoked = [];
    }
    this.#wasComplete = isComplete;
  }

  /**
   * Whether to request the missing app entries now. The request waits until anti-entropy has caught up. Call it at each
   * tick.
   */
  isRepairDue({ isCaughtUp, neighbours }: Pick<AntiEntropy, 'isCaughtUp' | 'neighbours'>): boolean {
    const wanted = this.#wanted;
    if (wanted.length === 0 || !isCaughtUp) return false;
    const request = [...wanted, ...neighbours.toSorted()].join();
    if (request === this.#lastRepair.request && (this.#lastRepair.ticks += 1) < REPAIR_TICKS) return false;
    this.#lastRepair = { request, ticks: 0 };
    return true;
  }

  /**
   * Makes the replica that fetches missing app entries. The message log's own replica does not deliver those below an
   * author's floor, the sequence number up to which the requester or the sender has pruned.
   * @param take stores an entry, and returns whether it is new
   */
  replica(take: (entry: Entry) => boolean): AskedReplica {
    return {
      summary: () => undefined,
      lacks: () => false,
      request: () => this.#wanted,
      missing: (request, maxBytes) => {
        // If a requested range does not fit, the delta has its newest entries. The oldest of those names its
        // predecessor, which the requester then asks for.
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
    return this.#holes.slice(0, MAX_ASKED).map(([author, hole]) => {
      const line = this.log.by(author);
      return [author, line[lowerBound(line, hole) - 1]?.number ?? 0, hole];
    });
  }

  /**
   * Adds the index of a storage block (256 messages of one author) to one of the saved lists of blocks that hold only
   * app entries, or removes it from that list. Removal is needed because a block may be rebuilt from other entries,
   * when a removed member has reused its sequence numbers.
   */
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
