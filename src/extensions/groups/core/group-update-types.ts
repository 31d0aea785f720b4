/** The updates that a group's core reports to its handle, once the event that caused them is on disk. */
import type { PeerId } from '../../../base/ids.ts';
import type { GroupEvent, Keeper } from '../group-types.ts';
import type { Entry } from '../messages/message-log.ts';
import type { Member, MemberRole } from '../membership/membership-log.ts';
import type { EphemeralMessage } from '../messages/wire-format-codecs.ts';

/** A current or former member, with all of that person's devices. */
export interface KnownPerson {
  readonly id: PeerId;
  readonly name: string;
  readonly isIn: boolean;
  /** `undefined` in a group without roles, and for a former member. */
  readonly role?: MemberRole | undefined;
  readonly devices: readonly PeerId[];
  /** Those devices of this current or former member that are still in the group. */
  readonly inside: readonly PeerId[];
  readonly hasLink?: true;
  /** The devices that belonged to another person before. */
  readonly reassigned?: readonly Member[];
}

/**
 * The progress of anti-entropy: whether this device has neighbours, whether it has everything that they announced, and
 * whether all deltas that it sent have arrived.
 */
export interface SyncState {
  readonly hasNeighbours: boolean;
  readonly isCaughtUp: boolean;
  readonly isDelivered: boolean;
}

export type GroupUpdate =
  | ({
      readonly type: 'all';
      readonly entries: readonly Entry[];
      /** The stored entries that `entries` omits because they are void. */
      readonly voids: readonly Entry[];
      readonly people: readonly KnownPerson[];
      /** The values of the group's shared map, by key. */
      readonly map: ReadonlyMap<string, unknown>;
      readonly keepers: readonly Keeper[];
      /** True if a member has upgraded the group to the next protocol version. */
      readonly hasMoved: boolean;
    } & SyncState)
  | { readonly type: 'moved' }
  | { readonly type: 'map'; readonly map: ReadonlyMap<string, unknown> }
  | { readonly type: 'messages'; readonly entries: readonly Entry[] }
  | { readonly type: 'dropped'; readonly entries: readonly Entry[] }
  /** Entries that are void. The app must not see them, but their files must be deleted after a take-back. */
  | { readonly type: 'voids'; readonly entries: readonly Entry[] }
  /** App entries came or were revoked, or their holes changed. `all`, `messages` and `dropped` have none of them. */
  | { readonly type: 'apps'; readonly added: readonly Entry[]; readonly revoked: readonly Entry[] }
  | { readonly type: 'people'; readonly people: readonly KnownPerson[] }
  | { readonly type: 'now'; readonly message: EphemeralMessage }
  /** The device is no longer a neighbour. */
  | { readonly type: 'lost'; readonly device: PeerId }
  | ({ readonly type: 'sync' } & SyncState)
  | { readonly type: 'keepers'; readonly keepers: readonly Keeper[] }
  /** A keeper has confirmed entries of this device, and has yet to get others. */
  | { readonly type: 'progress' }
  | { readonly type: 'event'; readonly event: GroupEvent };
