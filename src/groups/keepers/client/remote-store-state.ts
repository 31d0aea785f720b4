/** A member's view of the group's encrypted stores at keepers, and of their chains, for `keeper-sync.ts`. Sans-I/O. */
import { backoff } from '../../../base/util/backoff.ts';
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

/** The id and keys of the group's store at one keeper. Only members can derive them. */
export interface KeeperStoreKeys {
  /** The store's id, in 32 hex digits. It is a capability: any peer that knows it may use the store. */
  readonly id: string;
  /** The secret from which the id and the keys of all chains are derived. */
  readonly key: Uint8Array;
  chain(name: string): ChainKeys;
}

export interface ChainKeys {
  /** The chain's id, in 16 hex digits. It does not reveal the name of the replica. */
  readonly id: string;
  readonly key: Uint8Array;
  /**
   * A keyed hash of an encoded summary, in 16 hex digits. Only members can compute it, and they compare it to skip
   * reading a chain.
   */
  mark(content: Uint8Array): string;
  /** Encrypts an item or a summary. @param nonce random by default */
  seal(content: Uint8Array, nonce?: Uint8Array): Uint8Array;
  /** Decrypts an item or a summary. @returns `undefined` for altered bytes, and for those of another chain */
  open(bytes: Uint8Array): Uint8Array | undefined;
}

/** A read position in a chain: the last item that this device has read, or need not read. */
export type ChainCursor = readonly [number: number, tip: string];

/** One part of a delta that is being uploaded, with its keeper, its store, and its position in the chain. */
export interface Upload {
  readonly keeper: PeerId;
  readonly shelf: string;
  readonly chain: ChainKeys;
  /** The number that the item gets in its chain. */
  readonly number: number;
  /** The index of this part in the delta, from 0. */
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
      /** The hash of the last item received. */
      tip: string;
      bytes: number;
    }
  | {
      readonly type: 'put';
      untilMs: number;
      readonly bytes: Uint8Array;
      /** The summary of the chain after this upload. */
      readonly summary: unknown;
      /**
       * True if the replica's `summary` may be uploaded as a description of what the keeper's chain holds. False if the
       * keeper's items were missing or invalid when this device read them, since it may then lack some.
       */
      readonly isSure: boolean;
      /** True if the delta is a snapshot of the replica, which supersedes all earlier items. */
      readonly isWhole: boolean;
      /** How many parts of the delta were sent, each as one item. */
      sent: number;
      after: string;
      /** The number and hash of the last item that this upload has sent to the keeper. */
      cursor: ChainCursor;
    };

export interface RemoteStore {
  readonly keeper: PeerId;
  readonly sealed: KeeperStoreKeys;
  /** True if the keeper is a member of the group. */
  readonly isInside: boolean;
  /** True if the store is from before a key rotation. It is only read to its end. */
  isOld: boolean;
  /** True if a member has made the store at the keeper read-only, as after a key rotation. */
  isClosed: boolean;
  /** True after a new link, until the keeper has sent the store's full state. */
  isFresh: boolean;
  /** The state that the keeper reports for each chain, by chain id. `undefined` without a link. */
  states: Map<string, ChainState> | undefined;
  /** The chains, by replica name. */
  readonly chains: Map<string, RemoteChain>;
  /**
   * By replica name, the last summary of each chain in the store that this one replaced at a key rotation. The data in
   * those summaries count as uploaded, so this store gets only newer data.
   */
  readonly before: Map<string, unknown>;
  /**
   * How many ticks this device has waited for the keeper to send the store's state or, if the store is from before a
   * key rotation, its remaining items. `Infinity` if the keeper has refused the subscription to the store.
   */
  idle: number;
  /** When this device last told the app that the keeper has lost or altered items of this store, in ms. */
  accusedMs: number;
}

export interface RemoteChain {
  readonly name: string;
  readonly sealed: ChainKeys;
  /** When the chain's tip last changed, in ms. */
  changedMs: number;
  /** The summary of the chain's content. `null` means empty, and `undefined` that it has to be fetched. */
  summary: unknown;
  /**
   * True if the chain has items that its summary does not cover, because a member is uploading a delta in parts, or
   * broke off.
   */
  isOpen: boolean;
  read: ChainCursor;
  /** The parts received so far of an incomplete delta. */
  parts: Uint8Array[];
  /** True if the current pass over the chain's items has found one missing, altered or malformed. */
  isBroken: boolean;
  /**
   * When to read the whole chain again, after a read has found items missing or altered, in ms. 0 while it is being
   * read again, and `Infinity` if there is no need to.
   */
  againMs: number;
  job: ChainJob | undefined;
  /** A cache of the last summary whose keyed hash, the mark, was computed. */
  marked: { readonly summary: unknown; readonly mark: string } | undefined;
  /** The chain's summary after this device's last upload, to detect that the keeper has lost that upload. */
  claimed: unknown;
  /** True if the chain's next read or upload must not wait for a tick. */
  isUrgent: boolean;
  /** True if the chain at the keeper has everything that this device has of the replica. */
  isDone: boolean;
  /**
   * True if the app stops sharing the replica, as when it closes a document or the group. The replica's last changes
   * must then be uploaded to the store that this device hosts for members, so that they can still fetch them.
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
 * A chain's initial state.
 * @param read the saved cursor
 * @param isAgain whether to read the whole chain again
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

/** The state that the keeper reports for a chain. */
export function stateOf({ states }: RemoteStore, { sealed }: { readonly sealed: Pick<ChainKeys, 'id'> }): ChainState {
  return states?.get(sealed.id) ?? EMPTY;
}

export function isBehind(store: RemoteStore, chain: RemoteChain): boolean {
  return chain.read[1] !== stateOf(store, chain)[1];
}

/** Whether this device has the whole chain, and knows its summary. */
export function isFinished(store: RemoteStore, chain: RemoteChain): boolean {
  return chain.isDone && chain.summary !== undefined && chain.job === undefined && !isBehind(store, chain);
}

/** Whether this device has read all chains of a store, or the keeper has refused the subscription. */
export function isExhausted(store: RemoteStore): boolean {
  const { states, chains, idle } = store;
  return states === undefined ? idle === Infinity : [...chains.values()].every((chain) => isFinished(store, chain));
}

/** Whether any member has written to the chain. */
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
 * The summary that a chain has once this delta is appended. That is this device's own summary, `ours`, unless the delta
 * was cut at the size limit.
 * @returns `undefined` if the replica cannot tell
 */
export function summaryAfter(
  replica: Replica | PartialReplica,
  before: unknown,
  delta: Uint8Array,
  ours: unknown,
): unknown {
  if (delta.length < MAX_DELTA_BYTES / 2) return ours;
  if ('summaryAfter' in replica) return replica.summaryAfter(before, MAX_DELTA_BYTES) ?? ours;
  return replica.missing(before, 2 * MAX_DELTA_BYTES)?.length === delta.length ? ours : undefined;
}

/**
 * Whether an item continues the hash chain. The first item read needs no predecessor, since earlier ones may have been
 * evicted, and neither does a snapshot.
 */
export function comesNext(
  { before = '', isWhole, content }: ChainItem,
  { after, tip }: Extract<ChainJob, { type: 'read' }>,
): boolean {
  return before === tip || (tip === '' && after === 0) || (isWhole && content[0] === 0);
}

/**
 * Whether a delta can be uploaded to a keeper: it is within the size limit, and the replica could compute the summary
 * that the chain will have with it.
 */
export function isPuttable({ bytes, summary }: Extract<ChainJob, { type: 'put' }>): boolean {
  return summary !== undefined && partsIn(bytes) <= MAX_PARTS;
}

/**
 * Whether a chain with this summary may hold data that this device lacks. That includes messages that the summary's
 * author had pruned from its own log, since the chain may still hold them.
 */
export function mayLack(replica: Replica | PartialReplica, summary: unknown): boolean {
  return 'everLacks' in replica ? replica.everLacks(summary) : replica.lacks(summary);
}

/** Notes that the keeper needs nothing more from this device for the chain. */
export function markDone(chain: RemoteChain, summary: unknown = chain.summary): void {
  Object.assign(chain, { summary, isOpen: false, isUrgent: false, isDone: true });
}

/** Notes that the chain at the keeper lacks data that this device has, and that this device cannot upload them now. */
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
