/** A member's view of the group's encrypted stores at keepers, and of their chains, for `keeper-sync.ts`. Sans-I/O. */
import { backoff } from '../../../../base/util/backoff.ts';
import { concat } from '../../../../base/util/concat.ts';
import type { PeerId } from '../../../../base/ids.ts';
import { PART_BYTES, type ChainState, type StoreReport } from '../../../keepers/wire.ts';
import type { ChainItem } from './chain-format.ts';
import type { PartialReplica, Replica } from '../../sync/anti-entropy.ts';

/** The largest delta that is uploaded to a keeper: 4 MiB, the same limit as in anti-entropy between members. */
export const MAX_DELTA_BYTES: number = 4 * 2 ** 20;
const MAX_PARTS: number = MAX_DELTA_BYTES / PART_BYTES;
/** The first backoff of a chain after a fault, in ms. It doubles each time, and resets after an hour without one. */
const REST_MS = 1_000;
const MAX_REST_MS: number = 24 * 60 * 60 * 1000;
export const WELL_MS: number = 60 * 60 * 1000;
/** Every 64th item, a chain of 64 KiB or more is replaced by a snapshot under a quarter its size (our choice). */
const COMPACT_EVERY = 64;
const MIN_CHAIN_BYTES: number = 64 * 1024;
const MUCH_SMALLER = 4;

/** The id and keys of the group's store at one keeper. Only members can derive them. */
export interface KeeperStoreKeys {
  /** The store's id, in 32 hex digits. It is a capability: any peer that knows it may use the store. */
  readonly id: string;
  /** The secret from which the id and the keys of all chains are derived. */
  readonly key: Uint8Array;
  chain(name: string): ChainKeys;
}

/** The store that the group had at a keeper outside it when this device moved from protocol v1. */
export interface StoreOfV1 {
  readonly sealed: KeeperStoreKeys;
  /** False once a device is out that was not out under v1. It could forge documents there, so only pins count. */
  readonly isTrusted: boolean;
}

export interface ChainKeys {
  /** The chain's id, in 16 hex digits. It does not reveal the name of the replica. */
  readonly id: string;
  readonly key: Uint8Array;
  /** A keyed hash of a summary, in 16 hex digits. A member whose own summary has the same hash need not read. */
  mark(content: Uint8Array): string;
  /** Encrypts an item or a summary. The nonce is random by default. */
  seal(content: Uint8Array, nonce?: Uint8Array): Uint8Array;
  /** `undefined` for altered bytes, and for those of another chain. */
  open(bytes: Uint8Array): Uint8Array | undefined;
}

/** The last item of a chain that this device has read, uploaded or skipped. */
export type ChainCursor = readonly [number: number, tip: string];

/** The destination of one part of a delta. */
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
      /** The chain's summary once this upload is complete. */
      readonly summary: unknown;
      /** Whether the upload may replace the chain's summary. False after a corrupt read: this device may lack data. */
      readonly isSure: boolean;
      /** True for a snapshot of the whole replica, which supersedes all earlier items. */
      readonly isWhole: boolean;
      /** How many parts of the delta have been uploaded. */
      sent: number;
      after: string;
      /** The number and hash of the last item that this upload has sent to the keeper. */
      cursor: ChainCursor;
    };

export interface RemoteStore {
  readonly keeper: PeerId;
  readonly sealed: KeeperStoreKeys;
  /** True if a member hosts the store for the group. False for a store from before its keeper joined the group. */
  readonly isMemberHosted: boolean;
  /** True if a rotation has replaced the store, or its keeper has joined the group. It is only read to its end. */
  isOld: boolean;
  /** True if an upgrade overtook this old store. Only shared data are read from it, and none counts as uploaded. */
  readonly isBeforeUpgrade?: boolean;
  /** True for an archive or an old store of protocol v1. It also supplies signed data, which no other core reads. */
  readonly isOfV1?: boolean;
  /**
   * True for an old store whose key never counted here, as when this device has removed the key's maker. Only signed
   * data are read from it. It is not closed, since a statement that is still to come may make its key the current one.
   */
  readonly isUntrusted?: boolean;
  /**
   * True if the store is followed only for shared data. It belongs to an earlier key, and then has `pins`, or to an
   * earlier protocol version, and then stays open for members who have not upgraded.
   */
  readonly isArchive?: true;
  /** For an archive of an earlier key: by chain id, the last item to merge. A removed member could add later ones. */
  readonly pins?: Map<string, string> | undefined;
  /** True if a member has made the store at the keeper read-only, as after a key rotation. */
  isClosed: boolean;
  report: StoreReport;
  /** True from a new link until the keeper has reported all chains. */
  isFresh: boolean;
  /** The reported state of each chain, by its id. `undefined` without a link. */
  states: Map<string, ChainState> | undefined;
  /** The chains, by replica name. */
  readonly chains: Map<string, RemoteChain>;
  /** The old store's last summaries, by replica. Those data count as uploaded already. */
  readonly before: Map<string, unknown>;
  /** Ticks spent waiting for the store's state, or for an old store's items. `Infinity` after a refusal. */
  idle: number;
  /** When this device last told the app that the keeper has lost or altered items of this store, in ms. */
  accusedMs: number;
}

export interface RemoteChain {
  readonly name: string;
  readonly sealed: ChainKeys;
  /** When the tip last changed, in ms. `-Infinity` if that was before the link. */
  changedMs: number;
  /** The summary of the chain's data. `null` if it is empty, and `undefined` if it has to be fetched. */
  summary: unknown;
  /** The summary when this device had last read the chain to its end. */
  lastRead?: unknown;
  /** Set while a first read skips all but the last `items`: see `read-window.ts`. */
  window?: { readonly items: number; readonly summary: unknown; overlaps?: boolean } | undefined;
  /** True if items came after the summary: a member is uploading a delta in parts, or stopped midway. */
  isOpen: boolean;
  read: ChainCursor;
  /** The parts of a delta that is not complete yet. */
  parts: Uint8Array[];
  /** For a pinned chain: the hash-linked items that wait for the pinned one, the hash of the last, and their size. */
  held?: { readonly items: ChainItem[]; tip: string; bytes: number };
  /** True if an item was missing, altered or malformed since the read began at the start. */
  isBroken: boolean;
  /** When to read a broken chain again, in ms. 0 during that read, and `Infinity` if there is no need. */
  againMs: number;
  job: ChainJob | undefined;
  /** Caches the last summary's keyed hash. */
  marked: { readonly summary: unknown; readonly mark: string } | undefined;
  /** The summary after this device's last upload. If the keeper reports less later, the upload is repeated. */
  claimed: unknown;
  /** True if the chain must not wait for the next tick. */
  isUrgent: boolean;
  /** True if the keeper has all of this device's data for the replica. */
  isDone: boolean;
  /** True from the keeper's refusal for lack of space until a delta is uploaded, or none is due. */
  isRefused?: boolean;
  /** True once the app closes the replica, whose last changes then go to this device's hosted store. */
  isLeaving: boolean;
  /** The number of recent faults, which sets the backoff, and the time of the last one. */
  faults: number;
  faultMs: number;
  restUntilMs: number;
}

export const START: ChainCursor = [0, ''];
const EMPTY: ChainState = [0, '', '', 0, false];

export function remoteStoreOf(keeper: PeerId, sealed: KeeperStoreKeys, isMemberHosted: boolean): RemoteStore {
  return {
    keeper,
    sealed,
    isMemberHosted,
    isOld: false,
    isClosed: false,
    report: {},
    isFresh: false,
    states: undefined,
    chains: new Map(),
    before: new Map(),
    idle: 0,
    accusedMs: -Infinity,
  };
}

/** `read` is the saved cursor. `isAgain`: an earlier read was corrupt, so the whole chain must be read again. */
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

/** The keeper's last report on a chain, or else the state of an empty one. */
export function stateOf({ states }: RemoteStore, { sealed }: { readonly sealed: Pick<ChainKeys, 'id'> }): ChainState {
  return states?.get(sealed.id) ?? EMPTY;
}

export function isBehind(store: RemoteStore, chain: RemoteChain): boolean {
  return chain.read[1] !== stateOf(store, chain)[1];
}

/** Whether a chain must wait until the membership log, the replicas in `first`, is read in the same store. */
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

/** Whether the chain is read to its end, has no upload due or running, and has a known summary. */
export function isFinished(store: RemoteStore, chain: RemoteChain): boolean {
  return chain.isDone && chain.summary !== undefined && chain.job === undefined && !isBehind(store, chain);
}

/** Whether this device has read all that the keeper has reported, whatever it has yet to upload. */
export function isReadOut(store: RemoteStore): boolean {
  const isRead = (chain: RemoteChain): boolean => !isBehind(store, chain) && (chain.job?.type ?? 'put') === 'put';
  return store.states !== undefined && [...store.chains.values()].every(isRead);
}

/** Whether all chains of a store are read, or its keeper has refused the subscription. */
export function isExhausted(store: RemoteStore): boolean {
  const { states, chains, idle } = store;
  return states === undefined ? idle === Infinity : [...chains.values()].every((chain) => isFinished(store, chain));
}

/** Whether any member has uploaded an item or a summary to the chain. */
export function hasBegun([number, , mark]: ChainState): boolean {
  return number > 0 || mark !== '';
}

export function isFull({ chains }: RemoteStore): boolean {
  return [...chains.values()].some(({ isRefused }) => isRefused);
}

export function hasSomething({ states }: RemoteStore): boolean {
  return [...(states?.values() ?? [])].some(hasBegun);
}

export function isLog(replica: Replica | undefined): replica is PartialReplica {
  return replica !== undefined && 'summaryAfter' in replica;
}

/** The requests that a delta takes. An empty one takes one, for the new summary. */
export function partsIn(bytes: Uint8Array): number {
  return Math.max(1, Math.ceil(bytes.length / PART_BYTES));
}

/** The chain's summary after this delta: `ours`, unless it was truncated. `undefined` if the replica cannot say. */
export function summaryAfter(
  replica: Replica,
  before: unknown,
  delta: Uint8Array,
  ours: unknown,
  maxBytes: number = MAX_DELTA_BYTES,
): unknown {
  if (isLog(replica)) return replica.summaryAfter(before, maxBytes) ?? ours;
  if (delta.length < MAX_DELTA_BYTES / 2) return ours;
  return replica.missing(before, 2 * MAX_DELTA_BYTES)?.length === delta.length ? ours : undefined;
}

/**
 * Whether an item continues the hash chain. Exempt are the first one read, since earlier ones may be evicted or
 * skipped, and the start of a snapshot.
 */
export function comesNext(
  { before = '', isWhole, content }: ChainItem,
  { tip }: Extract<ChainJob, { type: 'read' }>,
): boolean {
  return before === tip || tip === '' || (isWhole && content[0] === 0);
}

/** Whether a delta is within the size limit, and the resulting summary is known. */
export function isPuttable({ bytes, summary }: Extract<ChainJob, { type: 'put' }>): boolean {
  return summary !== undefined && partsIn(bytes) <= MAX_PARTS;
}

/** Whether a chain may hold data that the replica lacks. That includes what the summary's author has pruned since. */
export function mayLack(replica: Replica, summary: unknown): boolean {
  return isLog(replica) ? replica.everLacks(summary) : replica.lacks(summary);
}

/** Collects the part of a delta that an item carries. @returns the delta, if that was its last part */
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
  Object.assign(chain, { summary, lastRead: summary, isOpen: false, isUrgent: false, isDone: true, isRefused: false });
}

/** Notes that the keeper may lack data that this device has, and does not get them now. */
export function markIncomplete(chain: RemoteChain): void {
  chain.isDone = false;
}

/** Call it with a link's first state. A keeper that was damaged since the last link may have withdrawn summaries. */
export function doubtUnmarked(store: RemoteStore): void {
  for (const chain of store.chains.values()) {
    const [last, , mark] = stateOf(store, chain);
    if (last > 0 && mark === '') markIncomplete(chain);
  }
}

/** Pauses all requests for the chain, after a request has timed out or was refused, or uploaded data went missing. */
export function backOff(chain: RemoteChain, nowMs: number): void {
  chain.restUntilMs = nowMs + nextBackoffMs(chain, nowMs);
}

/** Counts a fault of the chain. @returns the exponential backoff that follows it, in ms */
export function nextBackoffMs(chain: RemoteChain, nowMs: number): number {
  chain.faults = nowMs > chain.faultMs + WELL_MS ? 1 : chain.faults + 1;
  chain.faultMs = nowMs;
  return backoff(REST_MS, chain.faults, MAX_REST_MS);
}

/**
 * An empty chain takes over its summary from the old store, so that only newer data are uploaded. Once it has begun,
 * that summary is discarded: if it is ever empty again, the keeper has lost everything.
 * @param needsWhole true if the store must hold the whole history, and so takes over only what is known to be missing
 */
export function beginChain(store: RemoteStore, chain: RemoteChain, replica: Replica, needsWhole: boolean): void {
  const before = store.before.get(chain.name) ?? null;
  if (hasBegun(stateOf(store, chain))) store.before.delete(chain.name);
  else if (needsWhole) chain.summary = isLog(replica) ? replica.gapsFor(before) : null;
  else chain.summary = before;
}

/**
 * A snapshot to upload in place of a delta. Tried every {@link COMPACT_EVERY} items, if much smaller than the chain.
 */
export function snapshotFor(store: RemoteStore, chain: RemoteChain, replica: Replica): Uint8Array | undefined {
  const [last, , , bytes] = stateOf(store, chain);
  if (last % COMPACT_EVERY !== 0 || bytes < MIN_CHAIN_BYTES || chain.againMs !== Infinity) return undefined;
  // A log's delta can be cut well below the limit, at the end of a block or before a large entry.
  if (isLog(replica) && replica.summaryAfter(null, MAX_DELTA_BYTES) !== undefined) return undefined;
  const whole = replica.missing(null, MAX_DELTA_BYTES);
  // A snapshot near `MAX_DELTA_BYTES` may be truncated, and must not replace the items.
  const isSmall = whole !== undefined && whole.length < MAX_DELTA_BYTES / 2 && whole.length * MUCH_SMALLER < bytes;
  return isSmall ? whole : undefined;
}

/** The keyed hash of a summary, cached by the summary's identity. */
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
