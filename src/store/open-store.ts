/**
 * Opens the store of a node. A corrupt database in the node's directory is repaired, or else renamed and replaced by an
 * empty one. Either is reported.
 */
import type { Clock } from '../base/clock.ts';
import { MAX_SEEN_IDS } from '../base/ids.ts';
import { expect, HearsayError } from '../base/errors.ts';
import { lazily } from '../base/util/lazy-import.ts';
import type { NodeLimits } from '../base/limits.ts';
import { isDamage, rootCause, storeError } from './database/abstract-level-operations.ts';
import type { RepairMarker } from './database/database-handle.ts';
import { openDatabase, type StoreLocation } from './database/open-database.ts';
import { joined, rescued, wiped, type Finding, type Rescue } from './database/corruption-report.ts';
import type { JournalFindings } from './journal/journal-span.ts';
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
  /** Set before a repair. The caller finishes and clears it. */
  readonly repairMarker?: RepairMarker | undefined;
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
  const load = (): Promise<Loaded> => loadStore(location, limits, now, options);
  if ('dir' in location && (await options.repairMarker?.read()) === 'unfinished') {
    const found = 'an earlier start has ended during a repair';
    const { store, rescue } = await rescueStore(location.dir, found, now(), load);
    options.damaged?.(rescued({ ...rescue, lost: [...rescue.lost, 'perhaps entries of the files in db/lost'] }));
    return store;
  }
  let loaded: Loaded;
  try {
    loaded = await load();
  } catch (error) {
    if (!('dir' in location) || !isDamage(error)) throw error;
    await options.repairMarker?.set();
    const { store, rescue } = await rescueStore(location.dir, String(error.value), now(), load);
    options.damaged?.(rescued(rescue, error));
    return store;
  }
  const findings = [loaded.log, loaded.journal, loaded.database].filter((one) => one !== undefined);
  if (findings.length > 0) options.damaged?.(rescued(joined(findings, 'repaired')));
  return loaded.store;
}

interface Loaded extends JournalFindings {
  readonly store: Store;
  /** Writes that LevelDB's own log has lost. */
  readonly log: Finding | undefined;
}

/** Repairs the corrupt database in a directory. If that fails, sets it aside and starts a new one. */
async function rescueStore(
  dir: string,
  found: string,
  nowMs: number,
  load: () => Promise<Loaded>,
): Promise<{ readonly store: Store; readonly rescue: Rescue }> {
  const { repairDir, restoreAgents, setAside } = await loadRepair();
  const repair = await repairDir(dir, found);
  try {
    if (repair !== undefined) {
      const loaded = await load();
      await restoreAgents(loaded.store);
      return afterRepair(repair, loaded);
    }
  } catch (error) {
    if (!isDamage(error)) throw error;
  }
  const { started, rescue } = await setAside(dir, found, nowMs, load);
  return { store: started.store, rescue };
}

function afterRepair(repair: Finding, { store, journal, database }: Loaded): { store: Store; rescue: Rescue } {
  // A repair deletes the checkpoint. So the database seems to have gone back, even if it has lost nothing.
  const older = repair.lost.length > 0 ? (database?.lost ?? []) : [];
  const repaired = { ...repair, lost: [...repair.lost, ...older] };
  return { store, rescue: joined(journal === undefined ? [repaired] : [repaired, journal], 'repaired') };
}

async function loadStore(
  location: StoreLocation,
  limits: NodeLimits,
  now: () => number,
  options: StoreOptions,
): Promise<Loaded> {
  const database = await openDatabase(location);
  let findings: JournalFindings;
  let store: LevelStore;
  try {
    store = new LevelStore(
      database,
      limits,
      now,
      options.durability !== 'process',
      await readCompactionState(database.db),
    );
    findings = await store.load((cause) => options.damaged?.(refusedBy(cause)), options.clock, options.wallClock);
  } catch (error) {
    await database.release();
    throw storeError(error);
  }
  store.damaged = (cause) => options.damaged?.(awaitsRepair(cause));
  store.wiped = () => options.damaged?.(wiped());
  return { store, log: database.dropped, ...findings };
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
