/**
 * Records why a pal was added or dropped: automatically, because a friend's list of devices changed, or by the user.
 * The friend graph gets the same commands in both cases, but only the user's action may end a friendship, or overrule
 * another device of the user.
 */
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import type { PalsHandle } from '../../pals/pals-handle.ts';

/**
 * Why a friend's device was added or dropped as a pal automatically. If it was added, the cause is the id of the
 * friend's known device, whose labels it inherited. If it was dropped because the friend removed it, the cause is
 * `lost`.
 */
export type FriendChangeCause = PeerId | 'lost';

/**
 * The most automatic changes of pals whose cause is remembered until the sync between the user's devices reads it (our
 * choice). The limit matters on a node whose user has no other devices, where nothing ever reads them.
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
