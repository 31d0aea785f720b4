/**
 * Records why a pal was added or dropped: automatically, because a friend's list of devices changed, or by the user.
 * The friend graph gets the same commands in both cases, but the code that syncs pals between the user's devices must
 * tell them apart. Only the user's own action may end a friendship, or override a change to that pal which was made on
 * another of the user's devices.
 */
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import type { PalsHandle } from '../../pals/pals-handle.ts';

/**
 * Why this node automatically added or dropped one of a friend's devices as a pal. For an added device, the value is
 * the id of another device of that friend, which was already a pal, and whose labels the new one inherits. The value is
 * `lost` for a device that was dropped because the friend removed it from their list of devices.
 */
export type FriendChangeCause = PeerId | 'lost';

/**
 * The most devices for which this node remembers that it added or dropped them as pals automatically, because a
 * friend's list of devices changed (our choice). An entry is deleted when the code that syncs friends between the
 * user's devices reads it. If the user has no other devices, nothing reads the entries, and only this limit bounds
 * them.
 */
const MAX_CAUSES = 256;
const CAUSES = new WeakMap<PalsHandle, Map<PeerId, FriendChangeCause>>();

/** Records why a friend's device is added or dropped. Call it before the change. */
export function noteCause(pals: PalsHandle, device: PeerId, cause: FriendChangeCause): void {
  const causes = CAUSES.get(pals) ?? new Map<PeerId, FriendChangeCause>();
  CAUSES.set(pals, causes.set(device, cause));
  keepNewest(causes, MAX_CAUSES);
}

/**
 * Returns why a friend's device was added or dropped automatically, and forgets that record.
 * @returns `undefined` if the user made the change, and at a second call
 */
export function takeCause(pals: PalsHandle, device: PeerId): FriendChangeCause | undefined {
  const cause = CAUSES.get(pals)?.get(device);
  CAUSES.get(pals)?.delete(device);
  return cause;
}
