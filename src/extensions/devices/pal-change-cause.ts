/**
 * Records why a pal was added or dropped: automatically, because a friend's list of devices changed, or by the user.
 * The friend graph gets the same commands in both cases, but the code that syncs pals between the user's devices must
 * tell them apart. Only the user's own action may end a friendship, or override a change to that pal which was made on
 * another of the user's devices.
 */
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import type { PalsApi } from '../../pals/pals-api.ts';

/** For a new device of a friend: the device whose labels it got. `lost` for a device that the friend removed. */
export type FriendChangeCause = PeerId | 'lost';

/** The most causes that wait to be read (our choice). A node without other devices reads none. */
const MAX_CAUSES = 256;
const CAUSES = new WeakMap<PalsApi, Map<PeerId, FriendChangeCause>>();

/** Records why a friend's device is added or dropped. Call it before the change. */
export function noteCause(pals: PalsApi, device: PeerId, cause: FriendChangeCause): void {
  const causes = CAUSES.get(pals) ?? new Map<PeerId, FriendChangeCause>();
  CAUSES.set(pals, causes.set(device, cause));
  keepNewest(causes, MAX_CAUSES);
}

/** Returns and forgets the cause of an automatic change. `undefined` if the user made it. */
export function takeCause(pals: PalsApi, device: PeerId, change?: 'meet' | 'part'): FriendChangeCause | undefined {
  const cause = CAUSES.get(pals)?.get(device);
  // After a failed write, each target is announced again, also one whose drop is still waiting.
  if (change === 'meet' && cause === 'lost') return undefined;
  CAUSES.get(pals)?.delete(device);
  return cause;
}
