/** Connects a group's shared map (`shared-map.ts`) to its core: access control, saving, and updates for the handle. */
import type { PeerId } from '../../../base/ids.ts';
import type { GroupCredentials } from '../keys/group-credentials.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import type { EventOutcome } from '../core/event-outcome.ts';
import { MOVED_COPY, moveNoticesIn } from './move-notices.ts';
import { SharedMap, type MapEntry, type MapPort } from './shared-map.ts';

export interface GroupMapPort extends Pick<MapPort, 'our' | 'sign' | 'isGenuine'> {
  readonly credentials: GroupCredentials;
  readonly members: MembershipLog;
  /** When this device was last restored from a backup, if ever. */
  restored(): number | undefined;
  now(): number;
  /** The effects of the current event. */
  outcome(): EventOutcome;
  /** Called after a local write, which neighbours and keepers should get. */
  wrote(): void;
  /** Called with those keys of the group's shared map whose values may have changed. */
  changed(keys: readonly string[]): void;
}

/** The name of the map's replica, and the key prefix of its saved entries. */
export const MAP = 'map';
/** The key that records that an invite link was made. Such a group no longer counts as private. */
export const INVITED = 'invited';
/** The key of the size that the apps' log would have needed for a write that the writer's quota refused. */
export const LOG_FULL = 'full/log';
/** The key that says whether the writer's files have filled their quota at a keeper: `'nearly'` or `'full'`. */
export const FILES_FULL = 'full/files';
/** The key of an entry whose only purpose is to commit to the rest of its row. */
const REGAINED = 'regained';
/** The bytes that one device may write (our choice: 16 MiB with 256 devices). */
const MAX_BYTES: number = 64 * 1_024;
/** The bytes that one device may write in the group of a person's devices, which may list thousands of friends. */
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
    // In other groups, a device on an earlier copy notices that by its messages, and begins a new row.
    const forCopies = credentials.purpose && {
      leastNumber: () => Math.floor(port.now()),
      regained: () => this.noteAll({ [REGAINED]: true }, true),
    };
    this.replica = new SharedMap({ our, sign, isGenuine, mayWrite, changed, ...forCopies }, maxBytes, saved);
  }

  /** The map's values, by key. It is the same object until something changes. */
  get values(): ReadonlyMap<string, unknown> {
    return this.replica.values;
  }

  get credentials(): GroupCredentials {
    return this.#port.credentials;
  }

  /** Drops the entries of devices that are out, and copies the notice of a move that would go with them. */
  recount(): void {
    const { our, members, restored } = this.#port;
    const [notice] = moveNoticesIn(this.replica, members);
    this.replica.recount();
    if (notice === undefined || !members.isIn(our)) return;
    if (moveNoticesIn(this.replica, members)[0]?.device === notice.device) return;
    // The change of the members, which is under way, makes the group send all its replicas.
    this.replica.put({ [MOVED_COPY]: [notice.device, notice.successor] }, restored(), true);
  }

  /**
   * Writes values that all members get. `null` deletes one.
   * @returns `false`, refusing the event, if this device is no member or its quota is exceeded
   */
  put(values: Readonly<Record<string, unknown>>): boolean {
    const { our, members, restored, wrote } = this.#port;
    const outcome = this.#port.outcome();
    if (!members.isIn(our)) outcome.refused ??= 'not-a-member';
    else if (this.replica.put(values, restored())) wrote();
    else outcome.refused ??= 'map-full';
    return outcome.refused === undefined;
  }

  /** Writes a value on a best-effort basis: if there is no room, it is dropped, and the event is not refused. */
  note(key: string, value: unknown): void {
    if (JSON.stringify(this.values.get(key)) !== JSON.stringify(value)) this.noteAll({ [key]: value });
  }

  /**
   * Like {@link note}, but this device gets an entry of its own even if another member has written the same value. The
   * value then stays in the map when that member leaves.
   */
  noteOwn(key: string, value: unknown): void {
    const known = [this.values.get(key), this.replica.ownValue(key, this.#port.restored())];
    if (known.some((one) => JSON.stringify(one) !== JSON.stringify(value))) this.noteAll({ [key]: value }, true);
  }

  /** Like {@link note} for several values, all or none. `isForced` also writes those that the map has already. */
  noteAll(values: Readonly<Record<string, unknown>>, isForced?: boolean): void {
    const { our, members, restored, wrote } = this.#port;
    if (members.isIn(our) && this.replica.put(values, restored(), isForced)) wrote();
  }
}

function keyOf({ row, key }: MapEntry): string {
  return `${MAP}/${row}/${key}`;
}
