/** Reserves the end of an object's quota for the user and the user's friends. */
import type { Bowl } from '../../../base/agent.ts';
import type { PeerId } from '../../../base/ids.ts';
import { isOwnDevice } from '../../../base/own-devices.ts';
import { hostOf } from '../../../base/wrapper-host.ts';

/** Calls from beyond the friends are logged only below this share of `limits.maxLogBytes` (our choice). */
const STRANGER_SHARE = 0.75;

export function hasRoomForStrangers(bowl: Bowl, bytes = 0): boolean {
  return hostOf(bowl).logBytes() + bytes < STRANGER_SHARE * (bowl.limits.maxLogBytes ?? Infinity);
}

/** An unsigned call may be anybody's. */
export function isStranger(author: PeerId | undefined, bowl: Bowl): boolean {
  if (author === undefined) return true;
  return !isOwnDevice(author, bowl) && bowl.trust?.listed?.('targets')?.includes(author) !== true;
}
