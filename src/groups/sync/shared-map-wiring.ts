/** Connects a group's shared map (`shared-map.ts`) to its core: access control, saving, and updates for the handle. */
import type { PeerId } from '../../base/ids.ts';
import type { GroupCredentials } from '../keys/group-credentials.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import type { EventOutcome } from '../core/event-outcome.ts';
import type { GroupProtocol } from '../protocol-versions.ts';
import { SharedMap } from './shared-map.ts';
import type { MapEntry, MapPort } from './shared-map.ts';

export interface GroupMapPort extends Pick<MapPort, 'our' | 'sign' | 'isGenuine'> {
  readonly credentials: GroupCredentials;
  readonly protocol: GroupProtocol;
  readonly members: MembershipLog;
  /** When this device was last restored from a backup, if ever. */
  restored(): number | undefined;
  /**
   * Returns the effects, such as writes and outgoing messages, that the group's core has collected so far for the event
   * that it is handling.
   */
  outcome(): EventOutcome;
  /**
   * Called after this device has written to the group's shared map, so that the change is replicated to neighbours and
   * keepers.
   */
  wrote(): void;
  /** Called with those keys of the group's shared map whose values may have changed. */
  changed(keys: readonly string[]): void;
}

/** The name of the map's replica, and the key prefix of its saved entries. */
export const MAP = 'map';
/**
 * The key in the shared map that records that an invite link was made. Such a group no longer counts as private to one
 * user.
 */
export const INVITED = 'invited';
/**
 * The most bytes that one device may have in a group's shared map (our choice). With the maximum of 256 devices, the
 * map then has at most 16 MiB.
 */
const MAX_BYTES: number = 64 * 1_024;
/**
 * The most bytes that one device may have in the shared map of the group of a person's devices, which may list
 * thousands of friends.
 */
const MAX_OWN_BYTES: number = 2 * 2 ** 20;

export class SharedMapWiring {
  readonly replica: SharedMap;
  readonly #port: GroupMapPort;

  /** @param saved the signed key-value entries of the group's shared map that this device has saved on disk */
  constructor(port: GroupMapPort, saved: readonly Uint8Array[]) {
    const { our, sign, isGenuine, members, credentials } = port;
    const maxBytes = credentials.purpose === undefined ? MAX_BYTES : MAX_OWN_BYTES;
    this.#port = port;
    const changed = (added: readonly MapEntry[], dropped: readonly MapEntry[]): void => {
      const { saves, updates } = port.outcome();
      for (const entry of added) saves.push([keyOf(entry), entry.signed]);
      for (const entry of dropped) saves.push([keyOf(entry), undefined]);
      updates.push({ type: 'map', map: this.values });
      port.changed([...added, ...dropped].map(({ key }) => key));
    };
    const mayWrite = (device: PeerId): boolean => members.isIn(device);
    this.replica = new SharedMap({ our, sign, isGenuine, mayWrite, changed }, maxBytes, saved);
  }

  /**
   * The values in the group's shared map, by key. Returns the same `Map` instance until an entry of the shared map is
   * written or dropped.
   */
  get values(): ReadonlyMap<string, unknown> {
    return this.replica.values;
  }

  /**
   * Writes values to the group's shared map, which is replicated to all members. A value of `null` deletes its key.
   * @returns `false` if the group's protocol version has no shared map, if this device is not a member, or if the write
   *   exceeds this device's quota in the map. The whole group operation that called this method then fails, and has no
   *   effect
   */
  put(values: Readonly<Record<string, unknown>>): boolean {
    const { our, protocol, members, restored, wrote } = this.#port;
    const outcome = this.#port.outcome();
    if (!protocol.hasMap) outcome.refused ??= 'old-rules';
    else if (!members.isIn(our)) outcome.refused ??= 'not-a-member';
    else if (this.replica.put(values, restored())) wrote();
    else outcome.refused ??= 'map-full';
    return outcome.refused === undefined;
  }

  /**
   * Writes a value to the shared map on a best-effort basis: if it would exceed this device's byte quota, it is dropped
   * without an error.
   */
  note(key: string, value: unknown): void {
    if (JSON.stringify(this.values.get(key)) !== JSON.stringify(value)) this.noteAll({ [key]: value });
  }

  /**
   * Writes a value to the shared map, unless it would exceed this device's byte quota. The write takes place even if
   * another member has already written the same value, whereas the method {@link note} skips it then. A member's writes
   * are valid only while it is in the group, so writing the value again keeps it in the map when that other member
   * leaves.
   */
  noteOwn(key: string, value: unknown): void {
    const known = [this.values.get(key), this.replica.ownValue(key, this.#port.restored())];
    if (known.some((one) => JSON.stringify(one) !== JSON.stringify(value))) this.noteAll({ [key]: value }, true);
  }

  /**
   * Writes several values to the shared map, all or none. If they would exceed this device's byte quota, they are
   * dropped without an error.
   * @param isForced whether to write also the values that the map has already
   */
  noteAll(values: Readonly<Record<string, unknown>>, isForced?: boolean): void {
    const { our, members, restored, wrote } = this.#port;
    if (members.isIn(our) && this.replica.put(values, restored(), isForced)) wrote();
  }
}

function keyOf({ row, key }: MapEntry): string {
  return `${MAP}/${row}/${key}`;
}
