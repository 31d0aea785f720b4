/**
 * Decides at a start whether the database or the second copy has the user's latest trust. The copy is written after the
 * journal and before the call resolves, so it lacks only calls that never resolved, and what a release without the copy
 * has written since. Sans-I/O.
 */
import type { Operation } from './database/abstract-level-operations.ts';
import { nameOf } from './journal/write-behind.ts';
import { isLimit } from './saved-trust.ts';
import type { LoadedTrust, TrustEntries, TrustRecovery } from './trust-copy.ts';

export interface CopiedTrust {
  readonly incarnation: string;
  readonly entries: TrustEntries;
  /** The copy has all changes before this position of the journal. */
  readonly end: number;
  /** Whether the store was closed at `end`. Any later record is then of a release without the copy. */
  readonly isClosed: boolean;
}

/** @param copy `undefined` if it is missing or damaged */
export function recoverTrust(loaded: LoadedTrust, copy: CopiedTrust | undefined): TrustRecovery {
  const { wasDamaged } = loaded;
  if (copy === undefined) return { repairs: [], isLost: wasDamaged };
  const isMissingLimit = ({ key }: Operation): boolean => isLimit(key) && !loaded.entries.has(nameOf(key));
  const changes = differences(loaded.entries, copy.entries);
  // A new database begins without friends, invites and groups, since peers take it for a reset.
  if (copy.incarnation !== loaded.incarnation)
    return { repairs: changes.filter(isMissingLimit), isLost: wasDamaged && !loaded.isEmpty };
  if (loaded.end > copy.end && !wasDamaged) return { repairs: [], isLost: false };
  const repairs = changes.filter(({ key }) => (loaded.replayedAt.get(nameOf(key)) ?? -1) < copy.end);
  const isStale = copy.isClosed && loaded.end > copy.end;
  return { repairs: isStale ? repairs.filter(isMissingLimit) : repairs, isLost: isStale };
}

/** The operations that turn one set of entries into another. They delete no block and no config. */
function differences(from: TrustEntries, to: TrustEntries): readonly Operation[] {
  const puts = [...to].filter(([name, one]) => textOf(one) !== textOf(from.get(name))).map(([, one]) => one);
  const surplus = [...from].filter(([name, { key }]) => !to.has(name) && !isLimit(key));
  return [...puts, ...surplus.map(([, { key }]): Operation => ({ type: 'del', key }))];
}

export function areSame(a: TrustEntries, b: TrustEntries): boolean {
  return a.size === b.size && differences(a, b).length === 0;
}

function textOf(entry: Operation | undefined): string | undefined {
  return entry?.type === 'put' ? nameOf(entry.value) : undefined;
}
