/** What a member knows of the shelves that a group has at keepers, and of the chains on them. Pure. */
import { backoff } from '../../../base/util/backoff.ts';
import type { PeerId } from '../../../base/ids.ts';
import { PART_BYTES } from '../server/wire.ts';
import type { ChainState } from '../server/wire.ts';
import type { ChainItem } from './chain.ts';
import type { PartialReplica, Replica } from '../../sync/anti-entropy.ts';

/** The largest difference: 4 MiB, as between members. */
export const MAX_DELTA_BYTES: number = 4 * 2 ** 20;
const MAX_PARTS: number = MAX_DELTA_BYTES / PART_BYTES;
/** How long a chain rests in which something was wrong, in ms. It doubles each time, until all was well for an hour. */
const REST_MS = 1_000;
const MAX_REST_MS: number = 24 * 60 * 60 * 1000;
export const WELL_MS: number = 60 * 60 * 1000;

/** The group's place at one keeper. Only members can make its keys. */
export interface KeeperStoreKeys {
  /** 32 hex digits. Whoever knows it may use the shelf. */
  readonly id: string;
  chain(name: string): ChainKeys;
}

export interface ChainKeys {
  /** 16 hex digits, which say nothing about the name. */
  readonly id: string;
  readonly key: Uint8Array;
  /** A hash that only members can make: 16 hex digits. */
  mark(content: Uint8Array): string;
  /** @param nonce random by default */
  seal(content: Uint8Array, nonce?: Uint8Array): Uint8Array;
  /** @returns `undefined` for altered bytes, and for those of another chain */
  open(bytes: Uint8Array): Uint8Array | undefined;
}

/** Where we are in a chain: the last item that we have read, or need not read. */
export type ChainCursor = readonly [number: number, tip: string];

/** Where one part of a difference goes. */
export interface Upload {
  readonly keeper: PeerId;
  readonly shelf: string;
  readonly chain: ChainKeys;
  /** Of the item. */
  readonly number: number;
  /** From 0 on. */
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
      /** The last item that came. */
      tip: string;
      bytes: number;
    }
  | {
      readonly type: 'put';
      untilMs: number;
      readonly bytes: Uint8Array;
      /** Of what we have. */
      readonly summary: unknown;
      /** The chain adds up to the same then. Otherwise we may lack something that is there. */
      readonly isSure: boolean;
      /** The difference is the whole replica, and takes the place of all items. */
      readonly isWhole: boolean;
      /** How many parts were sent. */
      sent: number;
      after: string;
      /** Of the item that was sent last. */
      place: ChainCursor;
    };

export interface RemoteStore {
  readonly keeper: PeerId;
  readonly sealed: KeeperStoreKeys;
  /** The keeper is a member. */
  readonly isInside: boolean;
  /** From before the group got a new secret. We only read what we have not read yet. */
  isOld: boolean;
  /** Nobody can put anything there. */
  isClosed: boolean;
  /** There is a new link, and the keeper is about to say everything. */
  isFresh: boolean;
  /** What the keeper says of each chain, by its id. `undefined` without a link. */
  states: Map<string, ChainState> | undefined;
  /** By replica. */
  readonly chains: Map<string, RemoteChain>;
  /** What the chains of the shelf before this one add up to, by replica. These begin where those end. */
  readonly before: Map<string, unknown>;
  /** Ticks since the keeper last gave us anything that we wait for. */
  idle: number;
  /** When we last told that something was wrong there. */
  accusedMs: number;
}

export interface RemoteChain {
  readonly name: string;
  readonly sealed: ChainKeys;
  /** When the last item came, in ms. */
  changedMs: number;
  /** What the chain adds up to. `null`: nothing. `undefined`: we have to ask. */
  summary: unknown;
  /** Items came after the summary, because somebody is putting a difference in parts, or left meanwhile. */
  isOpen: boolean;
  read: ChainCursor;
  /** The parts of a difference that is not complete yet. */
  parts: Uint8Array[];
  /** Items were missing or altered since we began to read. */
  isBroken: boolean;
  /** When to read everything again, because of that. 0 while we do. */
  againMs: number;
  job: ChainJob | undefined;
  /** The last summary that we made a mark of. */
  marked: { readonly summary: unknown; readonly mark: string } | undefined;
  /** What we had when we last added something. */
  claimed: unknown;
  /** Our user waits for it. */
  isUrgent: boolean;
  /** The keeper has everything that we have. */
  isDone: boolean;
  /** This device is about to close the replica, so our own shelf gets what it lacks. */
  isLeaving: boolean;
  /** How often something was wrong lately, and when it was the last time. */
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

/** @param read where we were before the last start @param isAgain whether to read everything again */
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

/** What the keeper says of a chain. */
export function stateOf({ states }: RemoteStore, { sealed }: { readonly sealed: Pick<ChainKeys, 'id'> }): ChainState {
  return states?.get(sealed.id) ?? EMPTY;
}

export function isBehind(store: RemoteStore, chain: RemoteChain): boolean {
  return chain.read[1] !== stateOf(store, chain)[1];
}

/** Whether we have all of it, and know what it adds up to. */
export function isFinished(store: RemoteStore, chain: RemoteChain): boolean {
  return chain.isDone && chain.summary !== undefined && chain.job === undefined && !isBehind(store, chain);
}

/** Whether we have read all of a shelf, or its keeper has refused it. */
export function isExhausted(store: RemoteStore): boolean {
  const { states, chains, idle } = store;
  return states === undefined ? idle === Infinity : [...chains.values()].every((chain) => isFinished(store, chain));
}

/** Whether anybody has ever begun that chain. */
export function hasBegun([number, , mark]: ChainState): boolean {
  return number > 0 || mark !== '';
}

export function hasSomething({ states }: RemoteStore): boolean {
  return [...(states?.values() ?? [])].some(hasBegun);
}

/** How many items a difference needs. Without one, only the summary changes. */
export function partsIn(bytes: Uint8Array): number {
  return Math.max(1, Math.ceil(bytes.length / PART_BYTES));
}

/**
 * The summary of a chain once it has this difference. That is ours, unless the difference is only a first part.
 * @returns `undefined` if the replica cannot say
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

/** There may have been no room for the first items. A whole replica needs none before it. */
export function comesNext(
  { before = '', isWhole, content }: ChainItem,
  { after, tip }: Extract<ChainJob, { type: 'read' }>,
): boolean {
  return before === tip || (tip === '' && after === 0) || (isWhole && content[0] === 0);
}

/** Whether a difference fits a chain, and its summary is known. */
export function isPuttable({ bytes, summary }: Extract<ChainJob, { type: 'put' }>): boolean {
  return summary !== undefined && partsIn(bytes) <= MAX_PARTS;
}

/** Whether a chain may hold something that we lack. It also holds what the author of its summary has pruned since. */
export function mayLack(replica: Replica | PartialReplica, summary: unknown): boolean {
  return 'everLacks' in replica ? replica.everLacks(summary) : replica.lacks(summary);
}

/** Notes that the keeper needs nothing more from this device for the chain. */
export function markDone(chain: RemoteChain, summary: unknown = chain.summary): void {
  Object.assign(chain, { summary, isOpen: false, isUrgent: false, isDone: true });
}

/** Notes that the keeper lacks data that this device has, by any author, and does not get them now. */
export function markIncomplete(chain: RemoteChain): void {
  chain.isDone = false;
}

/** Pauses all requests for the chain after a fault. */
export function backOff(chain: RemoteChain, nowMs: number): void {
  chain.restUntilMs = nowMs + nextBackoffMs(chain, nowMs);
}

/** Counts a fault of the chain. @returns the exponential backoff that follows it, in ms */
export function nextBackoffMs(chain: RemoteChain, nowMs: number): number {
  chain.faults = nowMs > chain.faultMs + WELL_MS ? 1 : chain.faults + 1;
  chain.faultMs = nowMs;
  return backoff(REST_MS, chain.faults, MAX_REST_MS);
}
