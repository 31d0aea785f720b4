/**
 * A built-in source of facts named `links`, which this node's agents can watch to learn when links come up and go down.
 * The pals agent watches it.
 */
import type { LocalSource, LocalWatcher } from '../../../runtime/host/host-port.ts';
import type { PeerId } from '../../../base/ids.ts';

/** The name that an agent subscribes to in order to learn when this node's links to peers come up and go down. */
export const LINKS = 'links';
/** Watch this path to get all connected peers, then each change, as facts of the mark `link`. */
const PEERS_PATH = '/peers';

export interface LinkChange {
  readonly type: 'up' | 'down';
  readonly peer: PeerId;
}

export class LinkChangeSource implements LocalSource {
  readonly #peers: () => readonly PeerId[];
  readonly #watchers = new Set<LocalWatcher>();

  /** @param peers lists the peers that have a link now */
  constructor(peers: () => readonly PeerId[]) {
    this.#peers = peers;
  }

  watch(path: string, watcher: LocalWatcher): () => void {
    watcher.acked(path === PEERS_PATH ? undefined : 'no-such-path');
    if (path !== PEERS_PATH) return () => undefined;
    for (const peer of this.#peers()) watcher.fact('link', { type: 'up', peer } satisfies LinkChange);
    this.#watchers.add(watcher);
    return () => void this.#watchers.delete(watcher);
  }

  publish(change: LinkChange): void {
    for (const watcher of this.#watchers) watcher.fact('link', change);
  }
}
