/**
 * Applies a device's quota to an upload, and chooses which of its own stores make way. None does unless that makes the
 * upload fit. Sans-I/O.
 */
import { FILE_CHAIN } from '../../wire.ts';
import { RESERVE_SHARE } from '../store-rules.ts';
import type { OpenKeeperOptions } from './options.ts';
import { sum, type StoreHead } from './records.ts';

type Sizes = Required<OpenKeeperOptions>;

export interface Demand {
  /** The bytes that the upload adds. The other sizes are those before it. */
  readonly bytes: number;
  readonly storeBytes: number;
  readonly ownerBytes: number;
  readonly totalBytes: number;
  readonly chain: 'file' | 'main' | 'minor';
}

/** A store's key in its owner's index, and the bytes that its eviction frees. */
export interface Spare {
  readonly key: string;
  readonly bytes: number;
}

/** The owner's other stores. Each list begins with the longest unused. */
export interface Holdings {
  readonly staleFiles: readonly Spare[];
  readonly closed: readonly Spare[];
  readonly continued: readonly Spare[];
  readonly heldBytes: number;
  readonly openSizes: readonly number[];
}

export interface Room {
  readonly evictions: readonly Spare[] | 'quota-full' | 'store-full';
  /** The part of the upload's quota that is in use before it. */
  readonly usedBytes: number;
  /** The size of the limit of which the upload would use {@link WARNING_SHARE} or more. */
  readonly nearLimit: number | undefined;
}

export const NO_HOLDINGS: Holdings = { staleFiles: [], closed: [], continued: [], heldBytes: 0, openSizes: [] };
/** Files leave half of a quota to messages. */
const FILE_SHARE = 0.5;
const SHARES = { file: FILE_SHARE, main: 1, minor: 1 + RESERVE_SHARE };
/** An open store of this share has a quota of its own, so that a full group does not block its successor. */
const LARGE_SHARE = 0.25;
/** The quotas of one device in all: a full group, its successor, a second copy during a rotation, and the rest. */
const MAX_QUOTAS = 4;
const WARNING_SHARE = 0.8;

const bytesIn = (spares: readonly Spare[]): number => sum(spares.map(({ bytes }) => bytes));

/** A chain is `minor` if another one of its store is larger. The keeper cannot tell the membership log otherwise. */
export function kindOfChain({ chains }: StoreHead, name: string): Demand['chain'] {
  if (name === FILE_CHAIN) return 'file';
  return Object.values(chains).some(({ itemBytes }) => itemBytes > (chains[name]?.itemBytes ?? 0)) ? 'minor' : 'main';
}

/** The reserve of minor chains delays no warning. */
function warnedLimit(chain: Demand['chain'], quotaBytes: number): number {
  return Math.floor(Math.min(SHARES[chain], 1) * quotaBytes);
}

/** Whether the upload is so far from all limits that the owner's other stores do not matter. */
export function fitsEasily({ bytes, ownerBytes, totalBytes, chain }: Demand, { quotaBytes, maxBytes }: Sizes): boolean {
  return ownerBytes + bytes < WARNING_SHARE * warnedLimit(chain, quotaBytes) && totalBytes + bytes <= maxBytes;
}

/** A held store never makes way. It counts only against {@link MAX_QUOTAS}, or its successor could never be filled. */
export function roomFor(demand: Demand, { quotaBytes, maxBytes }: Sizes, holdings: Holdings): Room {
  const { bytes, storeBytes, ownerBytes, totalBytes, chain } = demand;
  const { staleFiles, closed, continued, heldBytes, openSizes } = holdings;
  const isLarge = (size: number): boolean => size >= LARGE_SHARE * quotaBytes;
  const hasOwnQuota = chain !== 'file' && isLarge(storeBytes + bytes);
  const lasting = ownerBytes + bytes - bytesIn(closed) - bytesIn(continued);
  const counted = hasOwnQuota ? storeBytes + bytes : lasting - heldBytes - sum(openSizes.filter(isLarge));
  const spareFiles = hasOwnQuota ? [] : staleFiles;
  const ownerLimit = MAX_QUOTAS * quotaBytes;
  const uses = [
    { used: counted - bytesIn(spareFiles), limit: warnedLimit(chain, quotaBytes) },
    { used: lasting, limit: ownerLimit },
  ];
  const nearLimit = uses.find(({ used, limit }) => used >= WARNING_SHARE * limit)?.limit;
  const use = { usedBytes: counted - bytes, nearLimit };
  if (bytes <= 0) return { ...use, evictions: [] };

  const files = enoughOf(spareFiles, counted - SHARES[chain] * quotaBytes);
  if (files === undefined || lasting - bytesIn(files) > ownerLimit) return { ...use, evictions: 'quota-full' };
  // Closed stores stay only within the quota. A continued one has data that no other store has, so it goes last.
  const beyondQuota = bytesIn(closed) + Math.min(0, counted - bytesIn(files) - quotaBytes);
  const excess = Math.max(ownerBytes - ownerLimit, totalBytes - heldBytes - maxBytes) + bytes - bytesIn(files);
  const stores = enoughOf([...closed, ...continued], Math.max(beyondQuota, excess));
  return { ...use, evictions: stores === undefined ? 'store-full' : [...files, ...stores] };
}

/** The shortest beginning of the list that frees this many bytes, if there is one. */
function enoughOf(spares: readonly Spare[], bytes: number): readonly Spare[] | undefined {
  let freed = 0;
  for (const [count, spare] of spares.entries()) {
    if (freed >= bytes) return spares.slice(0, count);
    freed += spare.bytes;
  }
  return freed >= bytes ? spares : undefined;
}
