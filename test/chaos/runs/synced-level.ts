/**
 * A database in memory that can lose power, and then keeps only what was synced.
 * A synced write covers only itself: LevelDB may have begun a new log since the writes before it.
 */
import type { AnyLevel, Operation } from '../../../src/store/database/abstract-level-operations.ts';

const VIEW = { keyEncoding: 'view', valueEncoding: 'view' } as const;
type Batch = (operations: readonly Operation[], options: object) => Promise<void>;

export class SyncedLevel {
  /** The database for a node. */
  readonly level: AnyLevel;
  readonly #disk: AnyLevel;
  readonly #make: () => AnyLevel;
  #lost = false;

  private constructor(make: () => AnyLevel, level: AnyLevel, disk: AnyLevel) {
    this.#make = make;
    this.level = level;
    this.#disk = disk;
    const batch = level.batch.bind(level) as unknown as Batch;
    const recording: Batch = async (operations, options) => {
      if (this.#lost) throw new Error('no power');
      await batch(operations, options);
      if ((options as { sync?: boolean }).sync) await (disk.batch as unknown as Batch).call(disk, operations, VIEW);
    };
    level.batch = recording as unknown as typeof level.batch;
  }

  /** @param make creates an empty database in memory */
  static async open(make: () => AnyLevel): Promise<SyncedLevel> {
    const [level, disk] = [make(), make()];
    await Promise.all([level.open(), disk.open()]);
    return new SyncedLevel(make, level, disk);
  }

  /** Makes all further writes fail. @returns a database with what was synced */
  async losePower(): Promise<SyncedLevel> {
    this.#lost = true;
    const left = await SyncedLevel.open(this.#make);
    for await (const [key, value] of this.#disk.iterator<Uint8Array, Uint8Array>(VIEW)) {
      for (const each of [left.level, left.#disk]) await each.put<Uint8Array, Uint8Array>(key, value, VIEW);
    }
    return left;
  }
}
