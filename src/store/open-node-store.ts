/** Opens the store of a node together with the second copy of its trust, which undoes what damage did to that. */
import { openTrustCopy, repairMarkerIn } from '#database';
import { HearsayError } from '../base/errors.ts';
import { isDamage, rootCause } from './database/abstract-level-operations.ts';
import { rescued } from './database/corruption-report.ts';
import { openStore } from './open-store.ts';

/** As {@link openStore}. Everything that may repair a node's directory opens it here. */
export const openNodeStore: typeof openStore = async (location, limits, now, options = {}) => {
  let wasDamaged = false;
  const damaged = (error: HearsayError): void => {
    wasDamaged ||= isDamage(error);
    options.damaged?.(error);
  };
  const repairMarker = 'dir' in location ? repairMarkerIn(location.dir) : undefined;
  const store = await openStore(location, limits, now, { ...options, damaged, repairMarker });
  try {
    const isSynced = options.durability !== 'process';
    const failed = (cause: unknown): void => damaged(notCopied(cause));
    const copy = 'dir' in location ? await openTrustCopy(location.dir, isSynced, failed) : undefined;
    const restored = await store.trust.recover(copy, wasDamaged);
    if (wasDamaged) await repairMarker?.clear();
    if (restored > 0 && !wasDamaged) {
      const found = `${restored} entries of trust were missing or out of date`;
      damaged(rescued({ found, outcome: 'repaired', lost: ['perhaps other data of that time'], kept: undefined }));
    }
    return store;
  } catch (error) {
    await store.close();
    throw error;
  }
};

function notCopied(cause: unknown): HearsayError {
  return new HearsayError('HEARSAY_STORE_FAILED', {
    field: 'store',
    message: `The second copy of the blocks and configs cannot be written: ${rootCause(cause).message}. The database has them.`,
    cause,
  });
}
