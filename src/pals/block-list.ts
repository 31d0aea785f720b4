/**
 * The block list: the devices that the user has blocked, as saved values of the pals agent. Peers are never told of a
 * block.
 */
import { forget, refuse, save } from '../base/agent.ts';
import type { Bowl, Effect } from '../base/agent.ts';
import type { PeerId } from '../base/ids.ts';

const PREFIX = '/blocked/';
/**
 * The maximum number of devices that the user can block (our choice). It equals the number of pals that a node may have
 * by default.
 */
export const MAX_BLOCKED = 10_000;

export function isBlockedIn(saved: Bowl['saved'], device: PeerId): boolean {
  return saved.has(PREFIX + device);
}

/** All blocked devices, sorted. */
export function blockedIn(saved: Bowl['saved']): readonly PeerId[] {
  const keys = [...saved.keys()].filter((key) => key.startsWith(PREFIX));
  return keys.map((key) => key.slice(PREFIX.length) as PeerId).sort();
}

export function block(saved: Bowl['saved'], devices: readonly PeerId[]): readonly Effect[] {
  const added = devices.filter((device) => !isBlockedIn(saved, device));
  const isFull = saved.size + added.length > MAX_BLOCKED && blockedIn(saved).length + added.length > MAX_BLOCKED;
  return isFull ? [refuse('too-many-blocked')] : added.map((device) => save(PREFIX + device, true));
}

export function unblock(saved: Bowl['saved'], devices: readonly PeerId[]): readonly Effect[] {
  return devices.filter((device) => isBlockedIn(saved, device)).map((device) => forget(PREFIX + device));
}
