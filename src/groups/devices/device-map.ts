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
/** The key prefix for each device's newest group protocol version. Release 9ff840f writes none, and speaks v2. */
export const SPEAKS = 'speaks/';
export const PAL = 'pal/';
/**
 * The key prefix for tombstones, each of which records that the user took a label off a friend or, with the label '',
 * dropped the friend. A tombstone overrides another device's concurrent write of that friend's entry.
 */
export const ENDED = 'ended/';
export const endedKey = (pal: string, label: string): string => `${ENDED}${pal}/${label}`;
/**
 * The key prefix for each device that became a pal automatically, because a friend listed it as one of their own. The
 * value is the id of that friend's known device, whose labels were copied to the new one.
 */
export const VIA = 'via/';
export const DEVICE = 'device/';
/**
 * A notice for a device of the user whose release is too old for one of the user's groups. The newer devices append it
 * to their own names in the device map, so the user reads it in the old device's list of devices. That list is the only
 * place where release 9ff840f shows a text from this release without joining a group.
 */
export const UPDATE_NOTICE = ' (has groups that you cannot see here: update hearsay)';
/**
 * The key prefix under which a device declares that it applies the blocked peers and app configs that the user's
 * devices share, which release 9ff840f does not. The value lists the user's devices that it knows.
 */
export const FOLLOWS = 'follows/';
/**
 * The key prefix for each device's last backup. The value has the ids of the grants that the device signed for that
 * backup, by group id.
 */
export const BACKUP = 'backup/';
/**
 * The key prefix for the list of all backups. The rest of a key is the id of the backup's grant in the device group.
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
  /** This device's writes that the replicated map does not show yet. */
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
   * Whether a device of the user runs release 9ff840f: it has written its name to the map, but not the entry by which
   * later releases declare that they apply the user's shared trust settings.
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

  /** The values under a prefix as of this device's last reconciliation with the map: the base of a three-way merge. */
  agreed<T>(prefix: string): ReadonlyMap<string, T> {
    const saved = Object.entries(this.#group.saved(AGREED + prefix));
    return new Map(saved.map(([key, value]) => [key.slice(AGREED.length + prefix.length), value as T]));
  }

  /**
   * The ids of the grants that the given devices signed in a group for their last backups. Those grants must stay valid
   * when the devices are removed, so that the backups go on working.
   */
  backupGrantsOf(devices: readonly PeerId[], group: string): readonly string[] {
    return devices.flatMap((device) => (this.get(BACKUP + device) as BackupGrants | undefined)?.[group] ?? []);
  }

  /**
   * Writes those of the values that differ from what the map has. `null` deletes one.
   * @param agreed values that are saved only on this device, in the same commit, as the base of the next three-way
   *   merge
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
        // Write the entries to the device map. Only if the map accepts them, also save the local copy of the reconciled
        // values, which is the base of the next three-way merge. If the map rejects them, as when it is full, this
        // command fails. Had it saved something, the group's core would be rebuilt from disk to undo that, and the
        // rebuilt core's updates would trigger this write again at once.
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
