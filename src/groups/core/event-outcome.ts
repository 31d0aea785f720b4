/** The effects of one event in a group's core, which `group-shell.ts` performs. */
import type { PeerId } from '../../base/ids.ts';
import type { KeeperRequest } from '../keepers/client/keeper-ports.ts';
import type { GroupUpdate } from './group-update-types.ts';

/** The marks of a group's broadcasts: `said` for a stored message, and `now` for an ephemeral one. */
export type GossipMark = 'said' | 'now';

/** The effects of an event. The shell commits `saves` first, and performs all others only once those are on disk. */
export interface EventOutcome {
  /**
   * Set if the group's core has rejected the event, such as a command that this device may not give, and says why. The
   * shell then performs none of the event's effects.
   */
  refused: string | undefined;
  /**
   * The keys and values that this event writes to the group's persistent state, all in one atomic write. A value of
   * `undefined` deletes its key.
   */
  readonly saves: (readonly [key: string, value: unknown])[];
  /**
   * True if `saves` delete content that was taken back, or the whole group. The database then has to purge the deleted
   * values from its files.
   */
  isErasure?: boolean;
  /** Updates for the group's handle, and through it for the app. */
  readonly updates: GroupUpdate[];
  /**
   * Broadcasts to all online members. `isRoutine` marks a periodic heartbeat that carries no news. If all members are
   * this device's neighbours, they do not forward such a heartbeat.
   */
  readonly published: (readonly [mark: GossipMark, sealed: Uint8Array, isRoutine?: boolean])[];
  /**
   * Encrypted anti-entropy packets, each for one neighbour. If `hasDelta`, call {@link GroupCore.delivered} once the
   * packet has arrived.
   */
  readonly unicasts: { readonly to: PeerId; readonly sealed: Uint8Array; readonly hasDelta: boolean }[];
  /** Requests to keepers, and to members that act like a keeper by storing the group's ciphertext for the others. */
  readonly keeperRequests: KeeperRequest[];
}
