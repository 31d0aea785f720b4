/**
 * The device map: the key-value map that a user's devices replicate, overlaid with this device's pending writes.
 * docs/protocol/devices.md lists its keys.
 */
import type { DeviceGroup } from '../api/group-internals.ts';
import { shortHash } from '../keys/group-crypto.ts';
import type { PeerId } from '../../base/ids.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import type { BackupGrants } from './backup/backup.ts';

/** The key of the user's name in the device map. Most constants below are prefixes of keys in that map. */
export const NAME = 'name';
export const GROUP = 'group/';
/**
 * The key prefix for the user's groups of protocol v3 and above. They cannot share the prefix of older groups, because
 * release 9ff840f would find them there, and run them as v2.
 */
export const NEWER_GROUP = 'newer-group/';
/**
 * The prefix of the device map's keys under which each device records the newest group protocol version that it
 * supports. A device on release 9ff840f writes no such key, and supports versions up to v2.
 */
export const SPEAKS = 'speaks/';
export const PAL = 'pal/';
/**
 * The key prefix for tombstones, each of which records that the user took a label off a friend or, with the label '',
 * dropped the friend. A tombstone overrides another device's concurrent write of that friend's entry.
 */
export const ENDED = 'ended/';
export const endedKey = (pal: string, label: string): string => `${ENDED}${pal}/${label}`;
/**
 * The key prefix of the device map's entries for friends' additional devices. When a device that is already a pal lists
 * another device of the same person, this node automatically adds that one as a pal, too, with the same labels. The
 * entry for the added device holds the id of the pal that listed it.
 */
export const VIA = 'via/';
export const DEVICE = 'device/';
/**
 * A notice that asks the user to update a device whose hearsay release is too old for one of the user's groups. The
 * user's up-to-date devices append it to their own names in the device map, so it appears when the outdated device
 * lists the user's devices. Device names are used because they are the only text from a newer device that the older
 * release 9ff840f displays without joining a group.
 */
export const UPDATE_NOTICE = ' (has groups that you cannot see here: update hearsay)';
/**
 * The prefix of the device map key that each device writes to declare that it applies the settings that the user's
 * devices share: blocked peers and app configs. A device on the older release 9ff840f neither applies those settings
 * nor writes this key. The value lists the user's devices that the writing device knows of.
 */
export const FOLLOWS = 'follows/';
/**
 * The prefix of the keys under which the device map describes each device's latest backup. The device's id follows it.
 * A backup contains a spare key, for which the device signs a grant in each group. The value maps each group's id to
 * the id of that grant.
 */
export const BACKUP = 'backup/';
/**
 * The prefix of the keys in the device map that record the user's backups, one key for each. A backup file holds a
 * spare key, which has a grant in the device group, and the id of that grant follows the prefix.
 */
export const BACKUPS = 'backups/';
/** The key prefix for each device's read marks, receipts and mutes of each group. */
export const STATE = 'state/';
export const stateKey = (group: string, device: PeerId | ''): string => `${STATE}${group}/${device}`;
/**
 * The prefix of values that this device saves locally, and does not replicate: the map's values as of its last
 * reconciliation, which are the base of a three-way merge.
 */
const AGREED = 'agreed/';
export const leftKey = (group: string, device: PeerId): string => `left/${group}/${device}`;

export class DeviceMap {
  readonly #group: DeviceGroup;
  #map: ReadonlyMap<string, unknown> = new Map();
  /**
   * The values, by key, that this device is still writing to the device map. Reads look here first, so that they see a
   * new value before its write has finished.
   */
  readonly #pending = new Map<string, unknown>();

  constructor(group: DeviceGroup) {
    this.#group = group;
  }

  update(map: ReadonlyMap<string, unknown>): void {
    this.#map = map;
  }

  get(key: string): unknown {
    return (this.#pending.has(key) ? this.#pending : this.#map).get(key) ?? undefined;
  }

  /** The name that a device has given itself. */
  nameOf(device: PeerId): string | undefined {
    const name = this.get(DEVICE + device);
    return typeof name === 'string' ? name.replace(UPDATE_NOTICE, '') : undefined;
  }

  /**
   * Whether one of the user's devices runs release 9ff840f, which ignores the blocked peers and gossip configs that the
   * user's devices share. Such a device has written its name to the device map, but not the `follows/` entry, by which
   * a device on a later release declares that it applies those settings.
   */
  isOutdated(device: PeerId): boolean {
    return this.get(DEVICE + device) !== undefined && this.get(FOLLOWS + device) === undefined;
  }

  /**
   * Whether the key is in the replicated device map, where the user's other devices can see it. False for a key that
   * this device is still writing.
   */
  isPublished(key: string): boolean {
    return this.#map.has(key);
  }

  /** The entries under a prefix, by the rest of their keys. */
  all<T>(prefix: string): ReadonlyMap<string, T> {
    const keys = [...this.#map.keys(), ...this.#pending.keys()].filter((key) => key.startsWith(prefix));
    const found = [...new Set(keys)].map((key) => [key.slice(prefix.length), this.get(key) as T] as const);
    return new Map(found.filter(([, value]) => value !== undefined));
  }

  /**
   * Returns this device's local copy of the device map's values under a key prefix, as saved when the device last
   * reconciled its own state with the map. The next reconciliation uses the copy as the common ancestor in a three-way
   * merge of that state and the map.
   */
  agreed<T>(prefix: string): ReadonlyMap<string, T> {
    const saved = Object.entries(this.#group.saved(AGREED + prefix));
    return new Map(saved.map(([key, value]) => [key.slice(AGREED.length + prefix.length), value as T]));
  }

  /**
   * For each of these devices, the id of the grant that admits the spare key in the device's latest backup to this
   * group. The device signed that grant itself. The grant must stay valid when the device is removed, so that the
   * backup can still be restored.
   */
  backupGrantsOf(devices: readonly PeerId[], group: string): readonly string[] {
    return devices.flatMap((device) => (this.get(BACKUP + device) as BackupGrants | undefined)?.[group] ?? []);
  }

  /**
   * Writes key-value pairs to the device map, and skips those that it already has. A value of `null` deletes its key.
   * @param agreed the values on which this device's own state and the device map now agree. They are saved in the same
   *   commit, but only on this device, as the common ancestor for the next three-way merge of that state with the map
   */
  async write(
    values: Readonly<Record<string, unknown>>,
    agreed: Readonly<Record<string, unknown>> = {},
  ): Promise<void> {
    const all = Object.entries(values).filter(([key, value]) => !isEqual(value, this.get(key) ?? null));
    const toSave = Object.entries(agreed).map(([key, value]) => [AGREED + key, value] as const);
    if (all.length + toSave.length === 0) return;
    for (const [key, value] of all) this.#pending.set(key, value);
    try {
      await this.#group.command((core) => {
        // Write the entries to the device map. Only if the map accepts them, also save this device's record of the
        // values as last reconciled, against which the next reconciliation detects changes. If the map rejects the
        // entries, as when it is full, this command fails, and must have saved nothing. Otherwise the group's core
        // would undo the save by reloading its state from disk. A reload triggers a reconciliation, which would repeat
        // this failing write in a tight loop.
        if (core.map.put(Object.fromEntries(all))) core.save(Object.fromEntries(toSave));
      });
    } finally {
      for (const [key, value] of all) if (this.#pending.get(key) === value) this.#pending.delete(key);
    }
  }
}

/** Compares two values by their canonical CBOR, so the order of fields does not matter. */
export function isEqual(one: unknown, other: unknown): boolean {
  return shortHash(encodePayload(one, Infinity)) === shortHash(encodePayload(other, Infinity));
}
