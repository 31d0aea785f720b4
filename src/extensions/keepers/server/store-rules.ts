/** The rules of a store that hold at every keeper, whomever it serves and wherever it has its index. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import type { ChainState, Put } from '../wire.ts';

export const DAY_MS: number = 24 * 60 * 60 * 1000;
/** A store's subscribers get the list of all its chains, and the list must fit in one message. */
export const MAX_CHAINS = 512;
/** How long items outlive their snapshot, so that a just-removed member cannot destroy unread ones. */
export const REPLACED_MS: number = DAY_MS;
/** The share of a quota by which minor chains may exceed it, so that a full group can still admit and remove. */
export const RESERVE_SHARE: number = 1 / 16;
/** The time of a snapshot that is still to come. JSON has no `Infinity`. */
const NOT_YET_MS: number = Number.MAX_SAFE_INTEGER;

/** A chain's state at a keeper, apart from sizes. */
export interface ChainPosition {
  /** The device that created the chain. */
  by: PeerId;
  /** The sequence number of the newest item that was uploaded to this chain. */
  last: number;
  tip: string;
  mark: string;
  /** The first item of the latest snapshot, and the time of its upload. */
  whole: number;
  wholeMs: number;
}

export function newChain(by: PeerId, nowMs: number): ChainPosition {
  return { by, last: 0, tip: '', mark: '', whole: 1, wholeMs: nowMs };
}

/** Why a store cannot take an upload, whoever sends it. @param chain `undefined` if the upload would begin it */
export function refusalOfPut(
  store: { readonly isClosed: boolean; readonly hasRoomForChain: boolean },
  chain: ChainPosition | undefined,
  { after }: Put,
): 'closed' | 'behind' | 'full' | undefined {
  if (store.isClosed) return 'closed';
  if ((chain?.tip ?? '') !== after) return 'behind';
  return chain === undefined && !store.hasRoomForChain ? 'full' : undefined;
}

/** A chain's position after an upload. @param tip the hash of the item */
export function advanced(chain: ChainPosition, { item, mark, whole }: Put, tip: string, nowMs: number): ChainPosition {
  const last = item.length > 0 ? chain.last + 1 : chain.last;
  const isRefill = chain.wholeMs === NOT_YET_MS && mark !== '' && last >= chain.whole;
  return {
    by: chain.by,
    last,
    tip: item.length > 0 ? tip : chain.tip,
    mark,
    whole: whole > 0 ? Math.max(1, last + 1 - whole) : chain.whole,
    wholeMs: whole > 0 || isRefill ? nowMs : chain.wholeMs,
  };
}

/** @param first the number of the oldest item that is still there */
export function stateOfChain(
  { last, tip, mark, whole }: ChainPosition,
  first: number,
  neededBytes: number,
): ChainState {
  return [last, tip, mark, neededBytes, first > whole];
}

/** Whether a chain has each item from its latest snapshot on, and none past its end. @param numbers of stored items */
export function isIntact({ whole, last }: ChainPosition, numbers: readonly number[]): boolean {
  const needed = numbers.filter((number) => number >= whole);
  return needed.length === last + 1 - whole && needed.every((number) => number <= last);
}

/**
 * The position of a damaged chain, whose summary the caller deletes. Without a mark and a summary, a member takes the
 * chain to hold nothing, and appends all that it has. That counts as a snapshot. The remaining items may be the only
 * copies, so they stay until it has come.
 */
export function withoutClaim({ last }: ChainPosition): Pick<ChainPosition, 'mark' | 'whole' | 'wholeMs'> {
  return { mark: '', whole: last + 1, wholeMs: NOT_YET_MS };
}

/** Where a read after `number` begins: at the start if the chain has not reached that number, as after a loss. */
export function firstToRead({ last }: ChainPosition, number: number): number {
  return number <= last ? number + 1 : 1;
}

/** A use postpones a store's expiry at most once a day. */
export function isNewUse(usedMs: number, nowMs: number): boolean {
  return Math.abs(nowMs - usedMs) >= DAY_MS;
}
