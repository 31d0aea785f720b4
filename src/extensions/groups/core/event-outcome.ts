/** The effects of one event in a group's core, which `group-shell.ts` performs. */
import type { PeerId } from '../../../base/ids.ts';
import type { KeeperRequest } from '../keepers/client/keeper-ports.ts';
import type { GroupUpdate } from './group-update-types.ts';

/** The marks of a group's broadcasts: `said` for a stored message, and `now` for an ephemeral one. */
export type GossipMark = 'said' | 'now';

/** The effects of an event. The shell commits `saves` first, and performs all others only once those are on disk. */
export interface EventOutcome {
  /** The reason why the event was refused. If it is set, the shell performs none of the effects. */
  refused: string | undefined;
  /** The writes of the event's commit. `undefined` deletes a key. */
  readonly saves: (readonly [key: string, value: unknown])[];
  /** The saves drop content that was taken back, or the whole group, so the store has to purge its files. */
  isErasure?: boolean;
  /** Updates for the group's handle, and through it for the app. */
  readonly updates: GroupUpdate[];
  /** Broadcasts to all online members. A routine heartbeat is not forwarded if all members are neighbours. */
  readonly published: (readonly [mark: GossipMark, sealed: Uint8Array, isRoutine?: boolean])[];
  /**
   * Sync packets for single neighbours. If `hasDelta`, call {@link GroupCore.delivered} once the packet has arrived.
   */
  readonly unicasts: { readonly to: PeerId; readonly sealed: Uint8Array; readonly hasDelta: boolean }[];
  /** Requests to keepers, and to members that act like a keeper by storing the group's ciphertext for the others. */
  readonly keeperRequests: KeeperRequest[];
}
