/** What follows from one event in a group. */
import type { PeerId } from '../../base/ids.ts';
import type { KeeperRequest } from '../keepers/client/group-keepers.ts';
import type { GroupUpdate } from './updates.ts';

/** Marks of what members publish: messages, and what only matters now. */
export type GossipMark = 'said' | 'now';

/** First, the values go to disk, and then all else leaves. */
export interface EventOutcome {
  /** Why nothing of it happens. */
  refused: string | undefined;
  /** `undefined` deletes a value. */
  readonly saves: (readonly [key: string, value: unknown])[];
  /** The saves drop content that was taken back, or the whole group, so the store has to purge its files. */
  isErasure?: boolean;
  /** For the app. */
  readonly updates: GroupUpdate[];
  /** For everybody who is online. A routine heartbeat needs no relays if all members are neighbours. */
  readonly published: (readonly [mark: GossipMark, sealed: Uint8Array, isRoutine?: boolean])[];
  /** For one neighbour. If `isGift`, call {@link GroupCore.delivered} once it is there. */
  readonly unicasts: { readonly to: PeerId; readonly sealed: Uint8Array; readonly hasDelta: boolean }[];
  /** For friends who are not in the group. */
  readonly keeperRequests: KeeperRequest[];
}
