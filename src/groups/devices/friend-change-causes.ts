/**
 * Tells the changes that a friend's list of devices has caused from those that our user made. Both reach `pals` as the
 * same commands, but only the user's may end a friendship, or overrule another device of ours.
 */
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/keep-newest.ts';
import type { PalsHandle } from '../../pals/pals-handle.ts';

/** For a new device, the friend's device whose labels it got. `lost` for one that the friend removed. */
export type FriendChangeCause = PeerId | 'lost';

/** Causes that wait to be read (our choice). A node without other devices reads none. */
const MAX_CAUSES = 256;
const CAUSES = new WeakMap<PalsHandle, Map<PeerId, FriendChangeCause>>();

/** Call it before the device is added or dropped. */
export function noteCause(pals: PalsHandle, device: PeerId, cause: FriendChangeCause): void {
  const causes = CAUSES.get(pals) ?? new Map<PeerId, FriendChangeCause>();
  CAUSES.set(pals, causes.set(device, cause));
  keepNewest(causes, MAX_CAUSES);
}

/** @returns `undefined` for a change by our user, and at a second call */
export function takeCause(pals: PalsHandle, device: PeerId): FriendChangeCause | undefined {
  const cause = CAUSES.get(pals)?.get(device);
  CAUSES.get(pals)?.delete(device);
  return cause;
}
