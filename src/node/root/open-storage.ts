/** Opens a node's database and identity. */
import type { Clock } from '../../base/clock.ts';
import { HearsayError } from '../../base/errors.ts';
import type { NodeLimits } from '../../base/limits.ts';
import { readName } from '../../pals/user-name.ts';
import type { AnyLevel } from '../../store/database/abstract-level-operations.ts';
import { damageReported, openNodeStore } from '../../store/open-node-store.ts';
import type { Store } from '../../store/store.ts';
import { openIdentity, type Identity } from '../../transport/identity.ts';
import type { CheckedOptions } from '../options/check-options.ts';
import type { GossipNodeOptions } from '../api/option-types.ts';

export interface Storage {
  readonly store: Store;
  readonly identity: Identity;
  readonly name: string | undefined;
  /** `undefined` with the option `store`. */
  readonly dir: string | undefined;
  /** Hands over the damage found so far, and all later damage. */
  reportDamage(report: (error: HearsayError) => void): void;
}

/** Reads or changes the storage before the node uses it. */
export type Prepare = (
  device: Pick<Storage, 'store' | 'identity' | 'dir'> & { readonly limits: NodeLimits; readonly nowMs: number },
) => Promise<void>;

/** @param given has passed `checkOptions`, so `dir` is set wherever it is needed */
export async function openStorage(
  given: GossipNodeOptions,
  { limits, isKeeperForAnybody }: CheckedOptions,
  clock: Clock,
  prepare: Prepare,
): Promise<Storage> {
  const damages: HearsayError[] = [];
  let damaged = (error: HearsayError): void => void damages.push(error);
  const { durability = 'power', wait = false } = given;
  const dir = given.store === undefined ? given.dir : undefined;
  // The database comes before the identity, because it locks the directory.
  const store = await openNodeStore(
    dir === undefined ? { level: given.store as AnyLevel } : { dir, wait },
    limits,
    () => clock.now(),
    {
      durability,
      clock: given.clock,
      wallClock: clock,
      damaged: (error) => damaged(error),
      reportsLater: true,
    },
  );
  if (store.wasKeeperForAnybody && !isKeeperForAnybody) {
    const message = 'What this node has stored for others is served only with `storeForAnybody`, or `--store`.';
    damaged(new HearsayError('HEARSAY_STORE_FAILED', { field: 'storeForAnybody', message }));
  }
  try {
    const identity = given.identity ?? (await openIdentity(given.dir!, { allowGroupAccess: given.allowGroupAccess }));
    await prepare({ store, identity, dir, limits, nowMs: clock.now() });
    const name = await readName(store, given.name);
    const reportDamage = (report: typeof damaged): void => {
      damages.forEach((damaged = report));
      if (dir !== undefined && damages.length > 0) damageReported(dir);
    };
    return { store, identity, name, dir, reportDamage };
  } catch (error) {
    await store.close();
    throw error;
  }
}
