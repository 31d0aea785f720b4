/**
 * The device map: the key-value map that a user's devices replicate, overlaid with this device's pending writes.
 * docs/protocol/devices.md lists its keys.
 */
import type { DeviceGroup } from '../groups/api/group-internals.ts';
import { shortHash } from '../groups/keys/keyring.ts';
import type { PeerId } from '../../base/ids.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import type { BackupGrants } from './backup/backup.ts';

/** The key of the user's name in the device map. Most constants below are prefixes of keys in that map. */
export const NAME = 'name';
export const GROUP = 'group/';
/** Groups of protocol v3 and above. {@link GROUP} has the others. */
export const NEWER_GROUP = 'newer-group/';
/** For each device: its newest group protocol version. Only 0.12 reads it, and keeps a device without it out of v3. */
export const SPEAKS = 'speaks/';
export const PAL = 'pal/';
/** Tombstones for a friend's label or, with the label '', for the friend. They override a concurrent write. */
export const ENDED = 'ended/';
export const endedKey = (pal: string, label: string): string => `${ENDED}${pal}/${label}`;
/** For a friend's device that was added automatically: the device whose friendship and labels it inherited. */
export const VIA = 'via/';
/** For each device of a friend who has several: that friend's id. It serves a device that lacks the signed list. */
export const PERSON = 'person/';
/** A friend's latest gesture to any of the user's devices. */
export const GESTURE_OF = 'gesture/';
/** Set once the map has all of them, so that a friend without one has not added the user. */
export const HAS_GESTURES = 'has-gestures';
export const DEVICE = 'device/';
/** A stored name of a device can end with this text, which releases up to 0.12 write. */
const UPDATE_NOTICE = ' (has groups that you cannot see here: update hearsay)';
/** For each device: the devices that it knows. Release 0.12 takes a device without it for outdated. */
export const FOLLOWS = 'follows/';
/** For each device: the ids of the grants that it signed for its last backup, by group id. */
export const BACKUP = 'backup/';
/** Each backup, by the id of its grant in the device group. */
export const BACKUPS = 'backups/';
/** The grants of the backup from which a device was restored, under its maker's id and its own. A backup lacks them. */
export const originsKey = (maker: PeerId, device: PeerId | ''): string => `origins/${maker}/${device}`;
/** Marks a device that was removed with `revoke`, since any device of the user may sign its removal from a group. */
export const REVOKED = 'revoked/';
/** The key prefix for each device's read marks, receipts and mutes of each group. */
export const STATE = 'state/';
export const stateKey = (group: string, device: PeerId | ''): string => `${STATE}${group}/${device}`;
/** The prefix of values that this device saves locally for {@link DeviceMap.agreed}. They are not replicated. */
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

  /** Whether the key is in the replicated map, so that the user's other devices can know it. */
  isPublished(key: string): boolean {
    return this.#map.has(key);
  }

  /** Changes with each write of the key, also with one that a later write has undone. */
  clockOf(key: string): number {
    return this.#group.shell.core.map.replica.countOf(key);
  }

  /** `false` while {@link clockOf} counts writes that {@link get} does not show yet. */
  get isCurrent(): boolean {
    return this.#map === this.#group.shell.core.map.replica.values;
  }

  /** The entries under a prefix, by the rest of their keys. */
  all<T>(prefix: string): ReadonlyMap<string, T> {
    const keys = [...this.#map.keys(), ...this.#pending.keys()].filter((key) => key.startsWith(prefix));
    const found = [...new Set(keys)].map((key) => [key.slice(prefix.length), this.get(key) as T] as const);
    return new Map(found.filter(([, value]) => value !== undefined));
  }

  /** The values under a prefix as of this device's last reconciliation with the map: the base of a three-way merge. */
  agreed<T>(prefix: string): ReadonlyMap<string, T> {
    const saved = Object.entries(this.#group.shell.saved(AGREED + prefix));
    return new Map(saved.map(([key, value]) => [key.slice(AGREED.length + prefix.length), value as T]));
  }

  /** The ids of the grants that these devices signed in a group for their last or restored backups, which stay. */
  backupGrantsOf(devices: readonly PeerId[], group: string): readonly string[] {
    const all = devices.flatMap((one) => [this.get(BACKUP + one), ...this.all(originsKey(one, '')).values()]);
    return [...new Set(all.flatMap((grants) => (grants as BackupGrants | undefined)?.[group] ?? []))];
  }

  /**
   * Writes the values that differ from the map. `null` deletes one.
   * @param agreed saved locally in the same commit: see {@link agreed}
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
        // Save only on success: a refused event with changes restarts the core, whose updates would repeat the write.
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
