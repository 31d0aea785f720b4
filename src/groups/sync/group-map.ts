/** The map of a group, as its core uses it: what it saves, tells the app and passes on. */
import type { PeerId } from '../../base/ids.ts';
import type { GroupCredentials } from '../keys/credentials.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import type { EventOutcome } from '../core/event-outcome.ts';
import type { GroupProtocol } from '../protocol.ts';
import { SharedMap } from './shared-map.ts';
import type { MapEntry, MapPort } from './shared-map.ts';

export interface GroupMapPort extends Pick<MapPort, 'our' | 'sign' | 'isGenuine'> {
  readonly credentials: GroupCredentials;
  readonly protocol: GroupProtocol;
  readonly members: MembershipLog;
  /** When this device was restored from a backup, if ever. */
  restored(): number | undefined;
  /** What follows from the current event. */
  outcome(): EventOutcome;
  /** We wrote something, and the others should get it. */
  wrote(): void;
  /** These keys may have other values now. */
  changed(keys: readonly string[]): void;
}

/** Where its entries are on disk. */
export const MAP = 'map';
/** The key that says that a link to the group was made. Such a group is not private any more. */
export const INVITED = 'invited';
/** What one device may write, in bytes (our choice: with 256 devices 16 MiB). */
const MAX_BYTES: number = 64 * 1_024;
/** The same among devices of one person, who has thousands of friends. */
const MAX_OWN_BYTES: number = 2 * 2 ** 20;

export class GroupMap {
  readonly replica: SharedMap;
  readonly #port: GroupMapPort;

  /** @param saved the signed entries on disk */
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

  /** By key. The same object until something changes. */
  get values(): ReadonlyMap<string, unknown> {
    return this.replica.values;
  }

  /** Writes values that all members get. `null` deletes one. @returns `false` if it refuses the event */
  put(values: Readonly<Record<string, unknown>>): boolean {
    const { our, protocol, members, restored, wrote } = this.#port;
    const outcome = this.#port.outcome();
    if (!protocol.hasMap) outcome.refused ??= 'old-rules';
    else if (!members.isIn(our)) outcome.refused ??= 'not-a-member';
    else if (this.replica.put(values, restored())) wrote();
    else outcome.refused ??= 'map-full';
    return outcome.refused === undefined;
  }

  /** The same for a value that nobody waits for: if there is no room, it is left out. */
  note(key: string, value: unknown): void {
    if (JSON.stringify(this.values.get(key)) !== JSON.stringify(value)) this.noteAll({ [key]: value });
  }

  /** The same for several values: all of them, or none. */
  noteAll(values: Readonly<Record<string, unknown>>): void {
    const { our, members, restored, wrote } = this.#port;
    if (members.isIn(our) && this.replica.put(values, restored())) wrote();
  }
}

function keyOf({ row, key }: MapEntry): string {
  return `${MAP}/${row}/${key}`;
}
