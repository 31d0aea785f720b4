/** Opens the store of a node together with the second copy of its trust, which undoes what damage did to that. */
import { openTrustCopy, repairMarkerIn } from '#database';
import { HearsayError } from '../base/errors.ts';
import type { NodeLimits } from '../base/limits.ts';
import { isDamage, rootCause } from './database/abstract-level-operations.ts';
import { joined, rescued, type Rescue } from './database/corruption-report.ts';
import type { StoreLocation } from './database/open-database.ts';
import { requestAudits } from './keeper/due-audits.ts';
import { openStore, type StoreOptions } from './open-store.ts';
import type { Store } from './store.ts';

export interface NodeStoreOptions extends StoreOptions {
  /** The caller passes the start's reports on later, and then calls {@link damageReported}. */
  readonly reportsLater?: boolean;
}

/** As {@link openStore}. Everything that may repair a node's directory opens it here. */
export async function openNodeStore(
  location: StoreLocation,
  limits: NodeLimits,
  now: () => number,
  options: NodeStoreOptions = {},
): Promise<Store> {
  const repairMarker = 'dir' in location ? repairMarkerIn(location.dir) : undefined;
  const earlier = await repairMarker?.read();
  const rescues: Rescue[] = [];
  const damaged = (error: HearsayError): void => {
    if (isDamage(error)) rescues.push(error.value as Rescue);
    options.damaged?.(error);
  };
  const store = await openStore(location, limits, now, { ...options, damaged, repairMarker });
  try {
    const isSynced = options.durability !== 'process';
    const failed = (cause: unknown): void => damaged(notCopied(cause));
    const copy = 'dir' in location ? await openTrustCopy(location.dir, isSynced, failed) : undefined;
    const restored = await store.trust.recover(copy, rescues.length > 0);
    if (restored > 0 && rescues.length === 0) {
      const found = `${restored} entries of trust were missing or out of date`;
      damaged(rescued({ found, outcome: 'repaired', lost: ['perhaps other data of that time'], kept: undefined }));
    }
    if (typeof earlier === 'object') damaged(rescued(earlier));
    const [first] = rescues;
    if (first === undefined) return store;
    await requestAudits(store);
    if (options.reportsLater === true) await repairMarker?.finish(joined(rescues, first.outcome));
    else repairMarker?.clear();
    return store;
  } catch (error) {
    await store.close();
    throw error;
  }
}

export function damageReported(dir: string): void {
  repairMarkerIn(dir)?.clear();
}

function notCopied(cause: unknown): HearsayError {
  return new HearsayError('HEARSAY_STORE_FAILED', {
    field: 'store',
    message: `The second copy of the blocks and configs cannot be written: ${rootCause(cause).message}. The database has them.`,
    cause,
  });
}
