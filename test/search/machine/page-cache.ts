/** The writes that a power cut can undo. */
import type { Random } from '../../../src/base/random.ts';

/**
 * A `synced` write covers only itself. One to the `journal` also covers the `deferred` records, as in one file. No sync
 * covers a `lazy` write: LevelDB may have begun a new log since, and IndexedDB and a folder promise no order.
 */
export type Durability = 'synced' | 'journal' | 'deferred' | 'lazy';

/** A new value for a key, or its deletion. */
export type Change = readonly [table: Map<string, unknown>, key: string, value: unknown];

interface Write {
  readonly isDeferred: boolean;
  /** The values that it has replaced, except where a synced write has followed. */
  replaced: readonly Change[];
  readonly values: readonly unknown[];
}

const without = (changes: readonly Change[], later: readonly Change[]): readonly Change[] =>
  changes.filter(([table, key]) => !later.some((one) => one[1] === key && one[0] === table));

function apply(changes: readonly Change[]): void {
  for (const [table, key, value] of changes)
    if (value === undefined) table.delete(key);
    else table.set(key, value);
}

export class PageCache {
  /** Oldest first. */
  #writes: Write[] = [];

  get hasDeferred(): boolean {
    return this.#writes.some(({ isDeferred }) => isDeferred);
  }

  write(changes: readonly Change[], durability: Durability): void {
    if (durability === 'journal') this.#writes = this.#writes.filter(({ isDeferred }) => !isDeferred);
    if (durability === 'deferred' || durability === 'lazy')
      this.#writes.push({
        isDeferred: durability === 'deferred',
        replaced: changes.map(([table, key]) => [table, key, table.get(key)]),
        values: changes.map(([, , value]) => value),
      });
    else for (const write of this.#writes) write.replaced = without(write.replaced, changes);
    apply(changes);
  }

  writeBack(): void {
    this.#writes = [];
  }

  /**
   * The journal keeps its records up to some point, since it discards all beyond a hole. Each lazy write has a chance
   * of its own.
   * @param random without it, nothing survives
   * @returns the values of the lost writes
   */
  losePower(random?: Random): readonly unknown[] {
    const writes = this.#writes.splice(0);
    const records = writes.filter(({ isDeferred }) => isDeferred);
    const keptRecords = records.slice(0, random?.below(records.length + 1) ?? 0);
    const lost: unknown[] = [];
    const kept: Change[] = [];
    for (const write of writes.toReversed()) {
      if (write.isDeferred ? keptRecords.includes(write) : random?.below(2) === 0) kept.push(...write.replaced);
      else {
        apply(without(write.replaced, kept));
        lost.push(...write.values);
      }
    }
    return lost;
  }
}
