/** Chooses which of a device's own stores make way for its upload. None does unless that makes it fit. Sans-I/O. */
import type { OpenKeeperOptions } from './options.ts';

type Sizes = Required<OpenKeeperOptions>;

export interface Demand {
  /** The bytes that the upload adds. */
  readonly bytes: number;
  readonly ownerBytes: number;
  readonly totalBytes: number;
  readonly isFile: boolean;
}

/** A store's key in its owner's index, and the bytes that its eviction frees. */
export interface Spare {
  readonly key: string;
  readonly bytes: number;
}

/** The rest of a quota is for messages, which files must not crowd out. */
const FILE_SHARE = 0.5;

const bytesIn = (spares: readonly Spare[]): number => spares.reduce((sum, { bytes }) => sum + bytes, 0);

export function fitsAsItIs(demand: Demand, sizes: Sizes): boolean {
  return demand.bytes <= 0 || typeof evictionsFor(demand, sizes, [], []) !== 'string';
}

/**
 * Stale files go until the upload fits the quota, which they would otherwise block for a year. Closed stores do not
 * count there: they make way for each upload that fits without them. Both lists begin with the longest unused.
 */
export function evictionsFor(
  { bytes, ownerBytes, totalBytes, isFile }: Demand,
  { quotaBytes, maxBytes }: Sizes,
  staleFiles: readonly Spare[],
  closedStores: readonly Spare[],
): readonly Spare[] | 'quota-full' | 'store-full' {
  const allowed = isFile ? FILE_SHARE * quotaBytes : quotaBytes;
  const files = enoughOf(staleFiles, ownerBytes - bytesIn(closedStores) + bytes - allowed);
  if (files === undefined) return 'quota-full';
  const excess = Math.max(ownerBytes - quotaBytes, totalBytes - maxBytes) + bytes - bytesIn(files);
  const stores = enoughOf(closedStores, excess);
  return stores === undefined ? 'store-full' : [...files, ...stores];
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
