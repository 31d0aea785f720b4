/**
 * The subscriptions of one agent to others: at most one per wire, peer and agent.
 */
import type { PeerId } from '../../../base/ids.ts';

/** Lasts until the agent has handled its end. */
export interface Watch {
  readonly path: string;
  /** The last answer was no. A yes may follow. */
  refused: boolean;
  kicked: boolean;
  /** We ended it, so the agent gets no more of its signs, not even those in its queue. */
  left: boolean;
  /** Ends it at the other side. */
  end(): void;
}

export interface WatchName {
  readonly wire: string;
  readonly peer: PeerId;
  readonly agent: string;
}

export class Watches {
  readonly #byName = new Map<string, Watch>();

  /**
   * Begins a subscription. It replaces one that was refused or has another path.
   * @returns `undefined` if it exists already
   */
  begin(name: WatchName, path: string): Watch | undefined {
    const key = keyOf(name);
    const before = this.#byName.get(key);
    if (before?.path === path && !before.kicked && !before.refused) return undefined;
    leave(before);
    const watch: Watch = { path, refused: false, kicked: false, left: false, end: () => undefined };
    this.#byName.set(key, watch);
    return watch;
  }

  leave(name: WatchName): void {
    const key = keyOf(name);
    const watch = this.#byName.get(key);
    this.#byName.delete(key);
    leave(watch);
  }

  /** The agent has handled its end. */
  forget(name: WatchName, watch: Watch): void {
    const key = keyOf(name);
    if (this.#byName.get(key) === watch) this.#byName.delete(key);
  }

  leaveAll(): void {
    const all = [...this.#byName.values()];
    this.#byName.clear();
    for (const watch of all) leave(watch);
  }
}

function leave(watch: Watch | undefined): void {
  if (watch === undefined || watch.left) return;
  watch.left = true;
  if (!watch.kicked) watch.end();
}

function keyOf({ wire, peer, agent }: WatchName): string {
  return `${peer} ${agent.length} ${agent} ${wire}`;
}
