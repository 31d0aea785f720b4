/** Opens a node's database and identity, and restores a backup into them. */
import type { Clock } from '../base/clock.ts';
import type { HearsayError } from '../base/errors.ts';
import type { NodeLimits } from '../base/limits.ts';
import { lazily } from '../base/util/lazy-import.ts';
import { readName } from '../groups/devices/saved-user-name.ts';
import type { AnyLevel } from '../store/database/abstract-level-operations.ts';
import { openStore } from '../store/open-store.ts';
import type { Store } from '../store/store.ts';
import { openIdentity } from '../transport/identity.ts';
import type { Identity } from '../transport/identity.ts';
import type { NodeOptions } from './options.ts';

const loadBackups = /* @__PURE__ */ lazily(() => import('../groups/devices/backup/backup.ts'));

interface Storage {
  readonly store: Store;
  readonly identity: Identity;
  readonly name: string | undefined;
  /** `undefined` with the option `store`. */
  readonly dir: string | undefined;
  /** Hands over the damage found so far, and all later damage. */
  reportDamage(report: (error: HearsayError) => void): void;
}

/** @param given has passed `checkOptions`, so `dir` is set wherever it is needed */
export async function openStorage(given: NodeOptions, limits: NodeLimits, clock: Clock): Promise<Storage> {
  const damages: HearsayError[] = [];
  let damaged = (error: HearsayError): void => void damages.push(error);
  const { durability = 'process', wait = false } = given;
  const dir = given.store === undefined ? given.dir : undefined;
  // The database comes before the identity, because it locks the directory.
  const store = await openStore(
    dir === undefined ? { level: given.store as AnyLevel } : { dir, wait },
    limits,
    () => clock.now(),
    {
      durability,
      clock: given.clock,
      damaged: (error) => damaged(error),
    },
  );
  try {
    const identity = given.identity ?? (await openIdentity(given.dir!, given));
    if (given.backup !== undefined) {
      const device = { store, identity, dir, limits, nowMs: clock.now() };
      await (await loadBackups()).restoreBackup(device, given.backup, given.name);
    }
    const name = await readName(store, given.name);
    return { store, identity, name, dir, reportDamage: (report) => damages.forEach((damaged = report)) };
  } catch (error) {
    await store.close();
    throw error;
  }
}
