/** The sizes of a keeper that stores for anybody, for the option `storeForAnybody` of `createNode`. @beta */
export interface OpenKeeperOptions {
  /** The size of all stores and sealed boxes together, from 1,000,000 bytes. */
  readonly maxBytes: number;
  /**
   * The size of [one large group, or of one device's smaller groups and
   * files](../../../../../docs/extensions/groups/keepers.md#quotas-at-a-relay), from 64 KiB to `maxBytes`. A device has
   * four such quotas in all.
   * @defaultValue a sixteenth of `maxBytes`, within 64 KiB and 256 MiB
   */
  readonly quotaBytes?: number;
  /**
   * How long a group's current store, its files and its mailboxes stay without a visit, from 30 to 36,500.
   * @defaultValue 400
   */
  readonly days?: number;
}
