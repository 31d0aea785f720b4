/** What a group tells the app, once it is on disk. */
import type { PeerId } from '../../base/ids.ts';
import type { GroupEvent, Keeper } from '../group.ts';
import type { Entry } from '../messages/log.ts';
import type { Member, MemberRole } from '../membership/membership-log.ts';
import type { EphemeralMessage } from '../messages/wire.ts';

/** Somebody who is, or was, in the group. */
export interface KnownPerson {
  readonly id: PeerId;
  readonly name: string;
  readonly isIn: boolean;
  /** `undefined` in a group without roles, and for somebody who is out. */
  readonly role?: MemberRole | undefined;
  readonly devices: readonly PeerId[];
  /** The devices that are in the group. */
  readonly inside: readonly PeerId[];
  /** The devices that belonged to another person before. */
  readonly reassigned?: readonly Member[];
}

/**
 * How far we are with the differences: whether members are there, whether we have everything that we know of, and
 * whether they got everything that we gave.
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
      readonly people: readonly KnownPerson[];
      /** What members wrote into the map that all have, by key. */
      readonly map: ReadonlyMap<string, unknown>;
      /** Somebody has moved the group to the next protocol version. */
      readonly hasMoved: boolean;
    } & SyncState)
  | { readonly type: 'moved' }
  | { readonly type: 'map'; readonly map: ReadonlyMap<string, unknown> }
  | { readonly type: 'messages'; readonly entries: readonly Entry[] }
  | { readonly type: 'dropped'; readonly entries: readonly Entry[] }
  /** App entries came or were revoked, or their holes changed. `all`, `messages` and `dropped` have none of them. */
  | { readonly type: 'apps'; readonly added: readonly Entry[]; readonly revoked: readonly Entry[] }
  | { readonly type: 'people'; readonly people: readonly KnownPerson[] }
  | { readonly type: 'now'; readonly message: EphemeralMessage }
  /** It is no neighbour any more. */
  | { readonly type: 'lost'; readonly device: PeerId }
  | ({ readonly type: 'sync' } & SyncState)
  | { readonly type: 'keepers'; readonly keepers: readonly Keeper[] }
  | { readonly type: 'event'; readonly event: GroupEvent };
