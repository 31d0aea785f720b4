/**
 * Both ends of the watch that limits a skipped backlog to the rumors from before an unblock. Its path has a duration,
 * so the two clocks need not agree. See docs/protocol/topics.md.
 */
import type { PeerId } from '../../../base/ids.ts';
import { SKIP_OLDER_PREFIX } from '../../../marks/reserved-paths.ts';
import type { RemoteAgents, RemoteWatch, Watcher } from '../../broadcast/remote-agent-interfaces.ts';
import type { HostPort } from '../host-port.ts';
import type { Subscriber } from './incoming-subscriptions.ts';

const ignore = (): void => undefined;
/** The watch is always refused. */
const NO_WATCHER: Watcher = { acked: ignore, fact: ignore, rumors: ignore, lost: ignore, kicked: ignore };

export function watchSkipOlder(
  peers: RemoteAgents,
  peer: PeerId,
  topic: string,
  { clock, trust }: Pick<HostPort, 'clock' | 'trust'>,
): RemoteWatch {
  const agoMs = (): number => Math.max(0, Math.floor(clock.now() - (trust?.unblocked?.(peer) ?? Infinity)));
  return peers.watch(peer, topic, () => SKIP_OLDER_PREFIX + agoMs(), NO_WATCHER);
}

/** When the subscriber has unblocked this node, by the local clock. `undefined` for any other watch. */
export function unblockTimeIn({ path, askedMs }: Pick<Subscriber, 'path' | 'askedMs'>): number | undefined {
  const agoMs = path.startsWith(SKIP_OLDER_PREFIX) ? path.slice(SKIP_OLDER_PREFIX.length) : '';
  return /^\d{1,15}$/.test(agoMs) ? askedMs - Number(agoMs) : undefined;
}
