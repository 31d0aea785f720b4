/**
 * Lets a removed device learn of its removal, which no device of its user may be left to tell it. Each friend who has
 * dropped it gives it the statements of its user's list. So do the friends of a device that has missed a removal.
 */
import type { AgentEvent } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import { PalsApi } from '../../pals/pals-api.ts';
import type { KnownDevices } from './signed-device-lists.ts';

/** The number of the latest gesture of each mutual friend. */
export type Gestures = Readonly<Record<string, number | undefined>>;

export const DEVICE_REMOVED: AgentEvent = {
  name: 'device-removed',
  reason: 'This device was removed from your devices, so your friends no longer hear it. Link it again.',
};

/** For each removed device that was a friend here, and each friend's device that may have missed a removal. */
export function removalNotices(pals: PalsApi, lists: Iterable<KnownDevices>): ReadonlyMap<PeerId, Uint8Array> {
  const hasGesture = (kind: 'hey' | 'bye') => (device: PeerId) =>
    PalsApi.recordOf(pals, device).mine?.kind === kind && !pals.blocked().includes(device);
  return new Map(
    [...lists].flatMap(({ removed, behind = [], statements }) =>
      [...removed.filter(hasGesture('bye')), ...behind.filter(hasGesture('hey'))].map(
        (device) => [device, encodePayload(statements, Infinity)] as const,
      ),
    ),
  );
}

export function gesturesOf(pals: PalsApi, ownDevices: readonly PeerId[]): Gestures {
  const friends = pals.mutuals().filter((peer) => !ownDevices.includes(peer));
  return Object.fromEntries(friends.map((peer) => [peer, PalsApi.recordOf(pals, peer).theirs?.seq]));
}
