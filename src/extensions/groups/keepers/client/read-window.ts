/**
 * Reads a whole history from its end, for a member who has most of it from an earlier store. The window grows until it
 * begins with entries that the member has. Nothing is merged before that, so entries arrive in order. Sans-I/O.
 */
import type { Replica } from '../../sync/anti-entropy.ts';
import { isLog, START, type RemoteChain } from './remote-store-state.ts';

/** Two deltas of a history, so that one of them is complete. */
const FIRST_ITEMS = 8;
const GROWTH = 4;

/**
 * Opens the first window of a chain, or a larger one.
 * @param last the number of the chain's last item, or 0 if nothing may be skipped
 * @returns the number of the last item that the window skips
 */
export function openWindow(chain: RemoteChain, last: number): number {
  const items = chain.window === undefined ? FIRST_ITEMS : GROWTH * chain.window.items;
  const isWorthIt = items < last && !chain.isOpen && chain.againMs === Infinity && chain.summary !== undefined;
  chain.window = isWorthIt ? { items, summary: chain.summary } : undefined;
  return isWorthIt ? last - items : 0;
}

export function mayMerge({ window }: RemoteChain, replica: Replica, delta: Uint8Array): boolean {
  if (window === undefined) return true;
  window.overlaps ??= isLog(replica) && replica.overlaps(delta);
  return window.overlaps;
}

/** Call it after each answer to a read. A window that has missed something makes the chain unread again. */
export function reviewWindow(chain: RemoteChain, replica: Replica | undefined, isMore: boolean): void {
  const { window } = chain;
  if (window === undefined || (isMore && window.overlaps !== false)) return;
  if (window.overlaps === true && isLog(replica) && !replica.everLacks(window.summary)) chain.window = undefined;
  else Object.assign(chain, { read: START, isUrgent: true });
}
