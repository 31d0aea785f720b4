/** The map of our devices, with what we have just written. docs/protocol/devices.md lists its keys. */
import type { DeviceGroup } from '../api/group-internals.ts';
import { shortHash } from '../keys/group-crypto.ts';
import type { PeerId } from '../../base/ids.ts';
import { encodePayload } from '../../marks/payload.ts';
import type { BackupGrants } from './backup/backup.ts';

/** How the keys of the map begin. */
export const NAME = 'name';
export const GROUP = 'group/';
/** Groups of protocol v3 and above. Under {@link GROUP}, release 9ff840f would run them as v2. */
export const NEWER_GROUP = 'newer-group/';
/** For each device: the newest group protocol version that it speaks. Release 9ff840f writes none, and speaks v2. */
export const SPEAKS = 'speaks/';
export const PAL = 'pal/';
/** Tombstones, which outvote a concurrent write under {@link PAL}: our user took a label off, or with '' the friend. */
export const ENDED = 'ended/';
export const endedKey = (pal: string, label: string): string => `${ENDED}${pal}/${label}`;
/** For a friend's device that was added without our user: the one whose friendship and labels it inherited. */
export const VIA = 'via/';
export const DEVICE = 'device/';
/**
 * Follows a device's name under {@link DEVICE} while another device is too old for one of our groups. The list of
 * devices is the only place where release 9ff840f shows a text of ours without joining a group.
 */
export const UPDATE_NOTICE = ' (has groups that you cannot see here: update hearsay)';
/** For each device that obeys shared trust settings, as release 9ff840f does not: the devices that it knows. */
export const FOLLOWS = 'follows/';
/** What a device has signed for its last backup. */
export const BACKUP = 'backup/';
/** Each backup, by the id of its grant among our devices. */
export const BACKUPS = 'backups/';
/** Each device's read marks, receipts and mutes of each group. */
export const STATE = 'state/';
export const stateKey = (group: string, device: PeerId | ''): string => `${STATE}${group}/${device}`;
/** Where this device alone saves what it has {@link DeviceMap.agreed} to. */
const AGREED = 'agreed/';
export const leftKey = (group: string, device: PeerId): string => `left/${group}/${device}`;

export class DeviceMap {
  readonly #group: DeviceGroup;
  #map: ReadonlyMap<string, unknown> = new Map();
  /** What we wrote, and is not in the map yet. */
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

  /** Whether a device of ours runs release 9ff840f: it has named itself, but does not say what it follows. */
  isOutdated(device: PeerId): boolean {
    return this.get(DEVICE + device) !== undefined && this.get(FOLLOWS + device) === undefined;
  }

  /** Whether all our devices can know it. */
  isPublished(key: string): boolean {
    return this.#map.has(key);
  }

  /** By the rest of their keys. */
  all<T>(prefix: string): ReadonlyMap<string, T> {
    const keys = [...this.#map.keys(), ...this.#pending.keys()].filter((key) => key.startsWith(prefix));
    const found = [...new Set(keys)].map((key) => [key.slice(prefix.length), this.get(key) as T] as const);
    return new Map(found.filter(([, value]) => value !== undefined));
  }

  /** What a device of ours took over from the map, or wrote there, under these keys. */
  agreed<T>(prefix: string): ReadonlyMap<string, T> {
    const saved = Object.entries(this.#group.saved(AGREED + prefix));
    return new Map(saved.map(([key, value]) => [key.slice(AGREED.length + prefix.length), value as T]));
  }

  /** What these devices have signed in a group for their last backups, which go on working when they are lost. */
  backupGrantsOf(devices: readonly PeerId[], group: string): readonly string[] {
    return devices.flatMap((device) => (this.get(BACKUP + device) as BackupGrants | undefined)?.[group] ?? []);
  }

  /** @param agreed see {@link agreed} */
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
        // A refused event with changes restarts the core, whose news would bring the same write again at once.
        if (core.map.put(Object.fromEntries(all))) core.save(Object.fromEntries(toSave));
      });
    } finally {
      for (const [key, value] of all) if (this.#pending.get(key) === value) this.#pending.delete(key);
    }
  }
}

/** The same for equal values, also if their fields are in another order. */
export function isEqual(one: unknown, other: unknown): boolean {
  return shortHash(encodePayload(one, Infinity)) === shortHash(encodePayload(other, Infinity));
}
