/**
 * Both ends of the watch that asks a peer to skip its rumors from before an unblock. Its path has a duration,
 * so the two clocks need not agree. See docs/protocol/topics.md.
 */
import type { PeerId } from '../../../base/ids.ts';
import { SKIP_OLDER_PREFIX } from '../../../marks/reserved-paths.ts';
import type { HostPort } from '../host-port.ts';
import type { Subscriber } from './incoming-subscriptions.ts';

export function skipOlderPath(peer: PeerId, { clock, trust }: Pick<HostPort, 'clock' | 'trust'>): string {
  return SKIP_OLDER_PREFIX + Math.max(0, Math.floor(clock.now() - (trust?.unblocked?.(peer) ?? Infinity)));
}

/** When the subscriber has unblocked this node, by the local clock. `undefined` for any other watch. */
export function unblockTimeIn({ path, askedMs }: Pick<Subscriber, 'path' | 'askedMs'>): number | undefined {
  const agoMs = path.startsWith(SKIP_OLDER_PREFIX) ? path.slice(SKIP_OLDER_PREFIX.length) : '';
  return /^\d{1,15}$/.test(agoMs) ? askedMs - Number(agoMs) : undefined;
}
