/**
 * Opens the store of a node. A corrupt database in the node's directory is repaired, or else renamed and replaced by an
 * empty one. Either is reported.
 */
import { findTorn } from '#database';
import type { Clock } from '../base/clock.ts';
import { MAX_SEEN_IDS } from '../base/ids.ts';
import { expect, HearsayError } from '../base/errors.ts';
import { lazily } from '../base/util/lazy-import.ts';
import type { NodeLimits } from '../base/limits.ts';
import { isDamage, rootCause, storeError } from './database/abstract-level-operations.ts';
import { openDatabase, type StoreLocation } from './database/open-database.ts';
import { rescued, wiped, type Rescue } from './database/corruption-report.ts';
import { LevelStore } from './level-store.ts';
import { readCompactionState } from './seen-log/compaction.ts';
import type { Store } from './store.ts';

const loadRepair = /* @__PURE__ */ lazily(() => import('./database/corruption-recovery.ts'));

export interface StoreOptions {
  /** Times the expiry of the seen-set. The default is a system timer that keeps no process alive. */
  readonly clock?: Clock | undefined;
  /** Ids expire only while this clock is confirmed. */
  readonly wallClock?: Clock;
  /**
   * `process`: acknowledged writes survive a killed process. `power`: they also survive a power cut, since each group
   * commit is synced to the disk.
   * @defaultValue power
   */
  readonly durability?: 'process' | 'power';
  /**
   * Called with `HEARSAY_STORE_DAMAGED` if the database was corrupt; the error's `value` is a {@link Rescue}. Also
   * called with `HEARSAY_STORE_FAILED` when the database starts to reject writes.
   */
  readonly damaged?: (error: HearsayError) => void;
}

/**
 * Opens the store, or creates it, and loads its in-memory state. A corrupt database in a directory is repaired, or else
 * renamed and replaced by an empty one. If the caller passes an open database that is corrupt, this function throws.
 * @param location a directory for this node alone, or a database that the caller closes
 * @param now wall clock, ms since 1970
 * @throws HearsayError `HEARSAY_LOCKED`, `HEARSAY_NEWER_SCHEMA`, `HEARSAY_STORE_DAMAGED`, `HEARSAY_STORE_FAILED`,
 *   `HEARSAY_BAD_CONFIG`
 */
export async function openStore(
  location: StoreLocation,
  limits: NodeLimits,
  now: () => number,
  options: StoreOptions = {},
): Promise<Store> {
  expect(limits.maxSeen <= MAX_SEEN_IDS, 'limits.maxSeen', `to be at most ${MAX_SEEN_IDS}`, limits.maxSeen);
  const load = (): Promise<Store> => loadStore(location, limits, now, options);
  try {
    return await load();
  } catch (error) {
    if (!('dir' in location)) throw error;
    const found = await damageIn(location.dir, error);
    if (found === undefined) throw error;
    const { store, rescue } = await rescueStore(location.dir, found, now(), load);
    options.damaged?.(rescued(rescue, error));
    return store;
  }
}

/** Repairs the corrupt database in a directory. If that fails, sets it aside and starts a new one. */
async function rescueStore(
  dir: string,
  found: string,
  nowMs: number,
  load: () => Promise<Store>,
): Promise<{ readonly store: Store; readonly rescue: Rescue }> {
  const { repairDir, setAside } = await loadRepair();
  const rescue = await repairDir(dir, found);
  try {
    if (rescue !== undefined) return { store: await load(), rescue };
  } catch (error) {
    if ((await damageIn(dir, error)) === undefined) throw error;
  }
  const { started, rescue: aside } = await setAside(dir, found, nowMs, load);
  return { store: started, rescue: aside };
}

/** Describes the corruption that an error of the database indicates. `undefined` if the data may be intact. */
async function damageIn(dir: string, error: unknown): Promise<string | undefined> {
  return isDamage(error) ? String(error.value) : findTorn(dir, error);
}

async function loadStore(
  location: StoreLocation,
  limits: NodeLimits,
  now: () => number,
  options: StoreOptions,
): Promise<Store> {
  const database = await openDatabase(location);
  const repaired = (found: string, lost: string): void =>
    options.damaged?.(rescued({ found, outcome: 'repaired', lost: [lost], kept: undefined }));
  let store: LevelStore;
  try {
    store = new LevelStore(
      database,
      limits,
      now,
      options.durability !== 'process',
      await readCompactionState(database.db),
    );
    const damaged = await store.load((cause) => options.damaged?.(refusedBy(cause)), options.clock, options.wallClock);
    if (damaged > 0)
      repaired(`${damaged} damaged bytes in the journal`, 'some rumors, and perhaps some of the last commits');
  } catch (error) {
    await database.release();
    throw storeError(error);
  }
  if (database.dropped !== undefined) repaired(database.dropped, 'perhaps some of the last commits');
  store.damaged = (cause) => options.damaged?.(awaitsRepair(cause));
  store.wiped = () => options.damaged?.(wiped());
  return store;
}

function refusedBy(cause: unknown): HearsayError {
  return new HearsayError('HEARSAY_STORE_FAILED', {
    field: 'store',
    message: `The database takes nothing now: ${rootCause(cause).message}. Until it does, new data wait in the journal. Is the disk full?`,
    cause,
  });
}

/** Not `HEARSAY_STORE_DAMAGED`, whose `value` in this report is a {@link Rescue}. */
function awaitsRepair(cause: HearsayError): HearsayError {
  return new HearsayError('HEARSAY_STORE_FAILED', {
    field: 'store',
    message: `${cause.message}. Restart the node, which repairs its directory.`,
    cause,
  });
}
