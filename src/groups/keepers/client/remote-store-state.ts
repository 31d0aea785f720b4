/** A member's view of the group's encrypted stores at keepers, and of their chains, for `keeper-sync.ts`. Sans-I/O. */
import { backoff } from '../../../base/util/backoff.ts';
import { concat } from '../../../base/util/concat.ts';
import type { PeerId } from '../../../base/ids.ts';
import { PART_BYTES } from '../server/wire.ts';
import type { ChainState } from '../server/wire.ts';
import type { ChainItem } from './chain-format.ts';
import type { PartialReplica, Replica } from '../../sync/anti-entropy.ts';

/** The largest delta that is uploaded to a keeper: 4 MiB, the same limit as in anti-entropy between members. */
export const MAX_DELTA_BYTES: number = 4 * 2 ** 20;
const MAX_PARTS: number = MAX_DELTA_BYTES / PART_BYTES;
/**
 * How long this device first pauses its requests for a chain after a failure (a timeout, a refusal, or missing or
 * altered items), in ms. The pause doubles with each failure, and resets after an hour without one.
 */
const REST_MS = 1_000;
const MAX_REST_MS: number = 24 * 60 * 60 * 1000;
export const WELL_MS: number = 60 * 60 * 1000;
/**
 * Compaction: at every 64th item of a chain of at least 64 KiB, a snapshot of the replica replaces the items, if it has
 * less than a quarter of their size. All three numbers are our choice.
 */
const COMPACT_EVERY = 64;
const MIN_CHAIN_BYTES: number = 64 * 1024;
const MUCH_SMALLER = 4;

/** The id and keys of the group's store at one keeper. Only members can derive them. */
export interface KeeperStoreKeys {
  /** The store's id, in 32 hex digits. It is a capability: any peer that knows it may use the store. */
  readonly id: string;
  /**
   * The root secret of the group's store at one keeper. The store's id is derived from it, and so are the id and the
   * encryption key of each chain in the store.
   */
  readonly key: Uint8Array;
  chain(name: string): ChainKeys;
}

export interface ChainKeys {
  /** The chain's id, in 16 hex digits. It does not reveal the name of the replica. */
  readonly id: string;
  readonly key: Uint8Array;
  /**
   * Returns a keyed hash, in 16 hex digits, of a replica's encoded anti-entropy summary. Only members can compute it.
   * If the hash of a member's own summary equals the one that the keeper holds for the chain, both have the same data,
   * so the member need not read the chain.
   */
  mark(content: Uint8Array): string;
  /**
   * Encrypts data for upload to a keeper: either an item of this chain, or a summary of the state of the replica that
   * the chain stores.
   * @param nonce random by default
   */
  seal(content: Uint8Array, nonce?: Uint8Array): Uint8Array;
  /**
   * Decrypts an item of this chain, or the replica's summary that the keeper stores with the chain.
   * @returns `undefined` if the ciphertext was altered, or was encrypted with another chain's key
   */
  open(bytes: Uint8Array): Uint8Array | undefined;
}

/**
 * This device's read position in a chain at a keeper: the number and hash of the item after which reading resumes. The
 * device has read the items up to that one, uploaded them itself, or skipped them as unnecessary.
 */
export type ChainCursor = readonly [number: number, tip: string];

/**
 * Describes one upload to a keeper. A replica's new data (a delta) are split into one or more parts, and each part is
 * appended as one item to the replica's chain at the keeper. This names the keeper, the store and the chain, and says
 * which part is being uploaded.
 */
export interface Upload {
  readonly keeper: PeerId;
  readonly shelf: string;
  readonly chain: ChainKeys;
  /** The sequence number that this part of the delta gets when the keeper appends it to the replica's chain. */
  readonly number: number;
  /** A delta is uploaded to a keeper in one or more parts. This is the zero-based index of the part being uploaded. */
  readonly part: number;
  readonly parts: number;
  readonly delta: Uint8Array;
}

export type ChainJob =
  | { readonly type: 'ask'; untilMs: number }
  | {
      readonly type: 'read';
      untilMs: number;
      readonly after: number;
      /** The hash of the last item that this read of a keeper's chain has received so far. */
      tip: string;
      bytes: number;
    }
  | {
      readonly type: 'put';
      untilMs: number;
      readonly bytes: Uint8Array;
      /**
       * The anti-entropy summary, such as a version vector, of the data that the keeper's chain will hold once this
       * upload is complete.
       */
      readonly summary: unknown;
      /**
       * Whether this upload may also overwrite the summary that the keeper stores with the chain, which tells members
       * what data the chain holds. False if this device found items missing or invalid when it read the chain, since a
       * summary that it computes could then omit data that the chain has.
       */
      readonly isSure: boolean;
      /**
       * True if this upload to the keeper is a full snapshot of the replica, and not only its latest changes. A
       * snapshot supersedes all earlier uploads of that replica.
       */
      readonly isWhole: boolean;
      /**
       * How many parts of the delta have been uploaded to the keeper so far. Each part becomes one item of the
       * replica's chain there.
       */
      sent: number;
      after: string;
      /** The number and hash of the last item that this upload has sent to the keeper. */
      cursor: ChainCursor;
    };

export interface RemoteStore {
  readonly keeper: PeerId;
  readonly sealed: KeeperStoreKeys;
  /** True if a member hosts the store for the group. False for a store from before its keeper joined the group. */
  readonly isInside: boolean;
  /**
   * True if the store belongs to a group key that a rotation has replaced, or if its keeper has joined the group. This
   * device stays subscribed to such a store only to download the items that it has not read yet.
   */
  isOld: boolean;
  /**
   * True if the group was upgraded to a newer protocol version before this device had finished reading this old store
   * (`isOld`). Only shared data, such as Yjs documents, are then read from it, and none of its data count as uploaded.
   */
  readonly isBeforeUpgrade?: boolean;
  /**
   * True if the group no longer uses this store, and this device subscribes to it only to download shared data, such as
   * Yjs documents. The store belongs either to an earlier group key, in which case the field `pins` is set, or to the
   * current key under an earlier protocol version. This device does not ask the keeper to make the second kind
   * read-only, because members who have not upgraded still exchange messages through it.
   */
  readonly isArchive?: true;
  /**
   * Set if this store belongs to an earlier group key, and is consulted only for documents that this device has yet to
   * download. Maps the id of each such chain to the hash of its last item, as saved after the key rotation. Later items
   * are not merged, since a removed member who knows the old key could have appended them.
   */
  readonly pins?: Map<string, string> | undefined;
  /** True if a member has made the store at the keeper read-only, as after a key rotation. */
  isClosed: boolean;
  /**
   * True from the moment that this device connects or reconnects to the keeper, until the keeper has reported the state
   * of all chains in this store.
   */
  isFresh: boolean;
  /**
   * The state of each chain in this store, as the keeper has reported it, by chain id. `undefined` while this device is
   * not connected to the keeper.
   */
  states: Map<string, ChainState> | undefined;
  /** The chains, by replica name. */
  readonly chains: Map<string, RemoteChain>;
  /**
   * After a key rotation, a new store replaces the old one at the keeper. This has, by replica name, the old store's
   * last anti-entropy summary, which describes the data of that replica that it held. Those data count as uploaded
   * already, so only newer data are uploaded to the new store.
   */
  readonly before: Map<string, unknown>;
  /**
   * How many ticks this device has waited for the keeper to report which chains this store has, and where each ends.
   * For a store from before a key rotation, it instead counts the wait for the items that this device has not read yet.
   * `Infinity` if the keeper has refused this device's subscription to the store.
   */
  idle: number;
  /** When this device last told the app that the keeper has lost or altered items of this store, in ms. */
  accusedMs: number;
}

export interface RemoteChain {
  readonly name: string;
  readonly sealed: ChainKeys;
  /**
   * When the keeper last reported that this chain has a different last item, in ms. `-Infinity` if the time is unknown,
   * because the item was already there when this device connected to the keeper.
   */
  changedMs: number;
  /**
   * The anti-entropy summary, such as a version vector, of the data in this chain at the keeper. `null` means that the
   * chain is empty, and `undefined` that the summary has to be fetched from the keeper.
   */
  summary: unknown;
  /**
   * A keeper stores an anti-entropy summary of a chain's content beside the chain. True if the chain has items that
   * this summary does not describe yet, because a member is still uploading a delta as several items, or stopped
   * partway through.
   */
  isOpen: boolean;
  read: ChainCursor;
  /**
   * A large delta of a replica is stored at the keeper in several parts. These are the parts downloaded so far. They
   * are joined and merged into the replica once the last one arrives.
   */
  parts: Uint8Array[];
  /**
   * Buffers the items downloaded from a store of an earlier group key, which a removed member could have forged. They
   * are merged only once the chain's last item arrives and matches the hash that this device saved for it. `tip` is the
   * hash of the newest buffered item, and `bytes` is the size of the buffer.
   */
  held?: { readonly items: ChainItem[]; tip: string; bytes: number };
  /**
   * True if this device has found an item missing, altered or malformed while downloading the chain from the keeper. It
   * is reset when the device starts to download the chain from the beginning again.
   */
  isBroken: boolean;
  /**
   * When to read the whole chain again, after a read has found items missing or altered, in ms. 0 while it is being
   * read again, and `Infinity` if there is no need to.
   */
  againMs: number;
  job: ChainJob | undefined;
  /**
   * Caches the most recently hashed summary of a replica's content, with its keyed hash (`mark`). The keeper stores
   * such a hash for each chain. If it equals the hash of this device's own summary, the device need not read the chain.
   */
  marked: { readonly summary: unknown; readonly mark: string } | undefined;
  /**
   * The summary of the chain's content just after this device's last upload to it. If the keeper later reports a
   * summary that lacks data which this one covers, the upload may have been lost, and is repeated.
   */
  claimed: unknown;
  /**
   * True if this device should read this chain from the keeper, or upload to it, as soon as possible, instead of
   * waiting for the group's periodic timer.
   */
  isUrgent: boolean;
  /**
   * True if nothing is left to upload for this replica: the keeper already stores all of the replica's data that this
   * device has.
   */
  isDone: boolean;
  /**
   * True once the app stops sharing this replica, as when it closes a Yjs document or the group. Members can then no
   * longer fetch the replica from the app. So its last changes must be written to this device's member-hosted store, in
   * which this device acts as a keeper for the other members.
   */
  isLeaving: boolean;
  /**
   * The number of recent timeouts, refusals and corrupt reads on this chain, which sets its backoff. `faultMs` is the
   * time of the last one.
   */
  faults: number;
  faultMs: number;
  restUntilMs: number;
}

export const START: ChainCursor = [0, ''];
const EMPTY: ChainState = [0, '', '', 0, false];

export function remoteStoreOf(keeper: PeerId, sealed: KeeperStoreKeys, isInside: boolean): RemoteStore {
  return {
    keeper,
    sealed,
    isInside,
    isOld: false,
    isClosed: false,
    isFresh: false,
    states: undefined,
    chains: new Map(),
    before: new Map(),
    idle: 0,
    accusedMs: -Infinity,
  };
}

/**
 * Creates the state in which this device tracks one chain of items at a keeper.
 * @param read the saved position up to which this device has read the chain
 * @param isAgain true if the chain must be read again from its start, because an earlier read found items missing or
 *   altered
 */
export function chainIn(sealed: ChainKeys, name: string, read: ChainCursor, isAgain: boolean): RemoteChain {
  return {
    name,
    sealed,
    changedMs: -Infinity,
    summary: undefined,
    isOpen: false,
    read,
    parts: [],
    isBroken: false,
    againMs: isAgain ? -Infinity : Infinity,
    job: undefined,
    marked: undefined,
    claimed: undefined,
    isUrgent: true,
    isDone: false,
    isLeaving: false,
    faults: 0,
    faultMs: 0,
    restUntilMs: 0,
  };
}

export function chainOf(store: RemoteStore | undefined, id: string): RemoteChain | undefined {
  for (const chain of store?.chains.values() ?? []) if (chain.sealed.id === id) return chain;
  return undefined;
}

/**
 * Returns what a keeper last reported about one of its chains (hash-linked lists of uploaded items), such as the number
 * and hash of the last item. If the keeper has reported nothing about that chain, returns the state of an empty chain.
 */
export function stateOf({ states }: RemoteStore, { sealed }: { readonly sealed: Pick<ChainKeys, 'id'> }): ChainState {
  return states?.get(sealed.id) ?? EMPTY;
}

export function isBehind(store: RemoteStore, chain: RemoteChain): boolean {
  return chain.read[1] !== stateOf(store, chain)[1];
}

/**
 * Whether a chain must wait until this device has read the membership log in the same store.
 * @param first the names of the membership log's replicas
 */
export function awaitsMembership(
  store: RemoteStore,
  chain: RemoteChain,
  first: readonly string[],
  nowMs: number,
): boolean {
  if (first.includes(chain.name)) return false;
  return first.some((name) => {
    const log = store.chains.get(name);
    return log !== undefined && nowMs >= log.restUntilMs && (log.job !== undefined || isBehind(store, log));
  });
}

/**
 * Whether this device has finished syncing a chain with the keeper: it has read the chain to its end, has nothing left
 * to upload or in progress, and knows the anti-entropy summary that describes the chain's content.
 */
export function isFinished(store: RemoteStore, chain: RemoteChain): boolean {
  return chain.isDone && chain.summary !== undefined && chain.job === undefined && !isBehind(store, chain);
}

/**
 * Whether there is nothing more to read from a keeper's store: either this device has read all of the store's chains,
 * or the keeper has refused to let it subscribe to the store.
 */
export function isExhausted(store: RemoteStore): boolean {
  const { states, chains, idle } = store;
  return states === undefined ? idle === Infinity : [...chains.values()].every((chain) => isFinished(store, chain));
}

/**
 * Whether any member of the group has uploaded an item or a summary to a chain, which is a keeper's log for one
 * replica. The argument is the chain's state as the keeper reports it.
 */
export function hasBegun([number, , mark]: ChainState): boolean {
  return number > 0 || mark !== '';
}

export function hasSomething({ states }: RemoteStore): boolean {
  return [...(states?.values() ?? [])].some(hasBegun);
}

/**
 * The number of requests that it takes to upload a delta to a keeper, one for each {@link PART_BYTES}. An empty delta
 * takes one, which carries only the chain's new summary.
 */
export function partsIn(bytes: Uint8Array): number {
  return Math.max(1, Math.ceil(bytes.length / PART_BYTES));
}

/**
 * Computes the anti-entropy summary, such as a version vector, of a keeper's copy of a replica after this device has
 * uploaded `delta` to it. If the delta has everything that the keeper lacked, the result is this device's own summary,
 * `ours`. It differs if the delta was truncated to the maximum size of a delta.
 * @returns `undefined` if the delta was truncated, and this type of replica cannot compute the summary for that case
 */
export function summaryAfter(
  replica: Replica | PartialReplica,
  before: unknown,
  delta: Uint8Array,
  ours: unknown,
): unknown {
  if ('summaryAfter' in replica) return replica.summaryAfter(before, MAX_DELTA_BYTES) ?? ours;
  if (delta.length < MAX_DELTA_BYTES / 2) return ours;
  return replica.missing(before, 2 * MAX_DELTA_BYTES)?.length === delta.length ? ours : undefined;
}

/**
 * Whether an item read from a keeper continues the hash chain, that is, carries the hash of the item read before it.
 * Two items are exempt: the very first that this device reads, since the keeper may have evicted earlier ones, and the
 * first item of a snapshot, which is a full copy of the replica and supersedes all earlier items.
 */
export function comesNext(
  { before = '', isWhole, content }: ChainItem,
  { after, tip }: Extract<ChainJob, { type: 'read' }>,
): boolean {
  return before === tip || (tip === '' && after === 0) || (isWhole && content[0] === 0);
}

/**
 * Whether a delta (the data of a replica that a keeper lacks) can be uploaded to that keeper. It must be within the
 * size limit. It must also come with an anti-entropy summary of all that the keeper's chain will hold after the upload,
 * which the replica cannot always compute for a delta that was truncated.
 */
export function isPuttable({ bytes, summary }: Extract<ChainJob, { type: 'put' }>): boolean {
  return summary !== undefined && partsIn(bytes) <= MAX_PARTS;
}

/**
 * Whether a chain at a keeper may hold data that this device's replica lacks, judging by the chain's summary (for the
 * message log, a version vector). Messages count even if the member who uploaded the summary had already pruned them
 * from its own log, since the chain may still hold them.
 */
export function mayLack(replica: Replica | PartialReplica, summary: unknown): boolean {
  return 'everLacks' in replica ? replica.everLacks(summary) : replica.lacks(summary);
}

/**
 * A delta of a replica is stored at a keeper in one or more parts, one in each item of the chain. This adds the given
 * item's part to the parts downloaded so far, and ignores a part that is out of order.
 * @returns the reassembled delta if this item completes it, and otherwise `undefined`
 */
export function deltaEndingWith(chain: RemoteChain, { content }: ChainItem): Uint8Array | undefined {
  if (content.length < 2) return undefined;
  const [part, of] = content;
  if (part === 0) chain.parts = [];
  if (part !== chain.parts.length) return undefined;
  chain.parts.push(content.subarray(2));
  return chain.parts.length === of ? concat(chain.parts.splice(0)) : undefined;
}

/** Records that this device has nothing left to upload to this chain at the keeper. */
export function markDone(chain: RemoteChain, summary: unknown = chain.summary): void {
  Object.assign(chain, { summary, isOpen: false, isUrgent: false, isDone: true });
}

/**
 * Records that the keeper's copy of a replica (`chain`) may lack data that this device has, for example because an
 * upload timed out, was refused, or is not possible at the moment.
 */
export function markIncomplete(chain: RemoteChain): void {
  chain.isDone = false;
}

/** Pauses all requests for the chain, after a request has timed out or was refused, or uploaded data went missing. */
export function backOff(chain: RemoteChain, nowMs: number): void {
  chain.restUntilMs = nowMs + nextBackoffMs(chain, nowMs);
}

/**
 * Counts a failure on the chain: a timeout, a refusal, or missing or altered items.
 * @returns how long to wait before trying again, in ms, which doubles with each recent failure
 */
export function nextBackoffMs(chain: RemoteChain, nowMs: number): number {
  chain.faults = nowMs > chain.faultMs + WELL_MS ? 1 : chain.faults + 1;
  chain.faultMs = nowMs;
  return backoff(REST_MS, chain.faults, MAX_REST_MS);
}

/**
 * Avoids uploading a whole replica again after a key rotation, which starts a new store at the keeper. Each chain has
 * a summary, such as a version vector, that says which of the replica's data are already uploaded. While the chain in
 * the new store is empty, it is given the last summary of the same replica's chain in the old store, so only newer
 * data are uploaded. Once a member has written to the new chain, the old summary is discarded: if the chain is ever
 * empty again, the keeper has lost its data, and everything must be uploaded.
 */
export function beginChain(store: RemoteStore, chain: RemoteChain): void {
  if (hasBegun(stateOf(store, chain))) store.before.delete(chain.name);
  else chain.summary = store.before.get(chain.name) ?? null;
}

/**
 * A snapshot of the whole replica, to upload in place of a delta so that the chain's earlier items can be dropped. It
 * is tried every {@link COMPACT_EVERY} items, and returned only if it is much smaller than the chain.
 */
export function snapshotFor(
  store: RemoteStore,
  chain: RemoteChain,
  replica: Replica | PartialReplica,
): Uint8Array | undefined {
  const [last, , , bytes] = stateOf(store, chain);
  if (last % COMPACT_EVERY !== 0 || bytes < MIN_CHAIN_BYTES || chain.againMs !== Infinity) return undefined;
  // A log's delta can be cut well below the limit, at the end of a block or before a large entry.
  if ('summaryAfter' in replica && replica.summaryAfter(null, MAX_DELTA_BYTES) !== undefined) return undefined;
  const whole = replica.missing(null, MAX_DELTA_BYTES);
  // The snapshot of the replica was encoded with a size limit, `MAX_DELTA_BYTES`, and data that do not fit may be
  // left out. So a snapshot near that limit may be incomplete, and must not replace the items that the keeper stores
  // for this replica.
  const isSmall = whole !== undefined && whole.length < MAX_DELTA_BYTES / 2 && whole.length * MUCH_SMALLER < bytes;
  return isSmall ? whole : undefined;
}

/**
 * The keyed hash of a replica's anti-entropy summary, which a keeper stores with the replica's chain. It is cached, and
 * computed again only for a different summary object.
 */
export function markOf(codec: { encode(value: unknown): Uint8Array }, chain: RemoteChain, summary: unknown): string {
  if (chain.marked?.summary !== summary) chain.marked = { summary, mark: chain.sealed.mark(codec.encode(summary)) };
  return chain.marked!.mark;
}

/** A replica's chain in a store, unless the keeper has evicted its oldest items. */
export function intactChainIn({ chains, states }: RemoteStore, name: string): RemoteChain | undefined {
  const chain = chains.get(name);
  const [, , , , isCut] = (chain && states?.get(chain.sealed.id)) ?? [];
  return isCut === true ? undefined : chain;
}
