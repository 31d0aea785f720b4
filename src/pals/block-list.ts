/**
 * The block list: the devices that the user has blocked, as saved values of the pals agent. Peers are not told of a
 * block.
 */
import { forget, refuse, save, type Bowl, type Effect } from '../base/agent.ts';
import type { PeerId } from '../base/ids.ts';
import { evictedEvent } from '../base/loss-events.ts';

/** `forgotten` has the devices whose calls are also taken out of objects, as long as they are blocked. */
export type BlockList = 'blocked' | 'forgotten';

/** The most blocked devices. Our choice: the default of `limits.maxPals`. */
export const MAX_BLOCKED = 10_000;

export function isBlockedIn(saved: Bowl['saved'], device: PeerId, list: BlockList = 'blocked'): boolean {
  return saved.has(`/${list}/${device}`);
}

/** All devices on a list, sorted. */
export function blockedIn(saved: Bowl['saved'], list: BlockList | 'unblocked' = 'blocked'): readonly PeerId[] {
  const prefix = `/${list}/`;
  const keys = [...saved.keys()].filter((key) => key.startsWith(prefix));
  return keys.map((key) => key.slice(prefix.length) as PeerId).sort();
}

export function block(
  saved: Bowl['saved'],
  devices: readonly PeerId[],
  list: BlockList = 'blocked',
): readonly Effect[] {
  const added = devices.filter((device) => !isBlockedIn(saved, device, list));
  const isFull = saved.size + added.length > MAX_BLOCKED && blockedIn(saved, list).length + added.length > MAX_BLOCKED;
  return isFull ? [refuse('too-many-blocked')] : added.map((device) => save(`/${list}/${device}`, true));
}

/** The time of the device's latest unblock, or else of anybody's, in ms. No two unblocks of a device have the same. */
export function unblockedIn(saved: Bowl['saved'], device?: PeerId): number | undefined {
  if (device !== undefined) return saved.get(`/unblocked/${device}`) as number | undefined;
  const times = blockedIn(saved, 'unblocked').flatMap((one) => unblockedIn(saved, one) ?? []);
  return times.length === 0 ? undefined : Math.max(...times);
}

/** The end of a block also ends the forgetting. */
export function unblock(
  { saved, now }: Pick<Bowl, 'saved' | 'now'>,
  devices: readonly PeerId[],
  list: BlockList = 'blocked',
): readonly Effect[] {
  const keys = new Set(devices.flatMap((device) => [`/${list}/${device}`, `/forgotten/${device}`]));
  const freed = list === 'blocked' ? devices.filter((device) => isBlockedIn(saved, device)) : [];
  const evicted = oldestUnblocked(saved, freed.length);
  return [
    ...evicted.map((peer): Effect => ({
      type: 'report',
      report: { type: 'event', event: evictedEvent('unblocks', { peer }) },
    })),
    ...[...keys].filter((key) => saved.has(key)).map(forget),
    ...evicted.map((device) => forget(`/unblocked/${device}`)),
    ...freed.map((device) => save(`/unblocked/${device}`, Math.max(now, (unblockedIn(saved, device) ?? 0) + 1))),
  ];
}

/** The unblocked devices that must be forgotten to make room for `count` more. */
function oldestUnblocked(saved: Bowl['saved'], count: number): readonly PeerId[] {
  if (saved.size + count <= MAX_BLOCKED) return [];
  const all = blockedIn(saved, 'unblocked').toSorted((a, b) => unblockedIn(saved, a)! - unblockedIn(saved, b)!);
  return all.slice(0, Math.max(0, all.length + count - MAX_BLOCKED));
}
