/** The outgoing subscriptions of one agent: at most one for each wire, peer and agent. */
import type { PeerId } from '../../../base/ids.ts';

/** One outgoing subscription. It lasts until the agent leaves it, or has handled its kick. */
export interface Watch {
  readonly path: string;
  /** The last answer was a refusal. An acceptance may still follow. */
  refused: boolean;
  kicked: boolean;
  /**
   * The agent left the subscription, so it receives no more of its acks, facts or kicks, not even those already queued.
   */
  left: boolean;
  /** Ends the subscription at the watched agent. */
  end(): void;
}

export interface WatchName {
  readonly wire: string;
  readonly peer: PeerId;
  readonly agent: string;
}

export class OutgoingSubscriptions {
  readonly #byName = new Map<string, Watch>();

  /**
   * Begins a subscription, replacing one of that name that was refused or kicked, or has another path.
   * @returns `undefined` if the same subscription is active already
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

  /** Removes a watch once the agent has handled its kick. A newer watch of the same name stays. */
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
