/** An agent's way to its peers, which is shut while the node does not know whom the user trusts. */
import type { RemoteAgents, RemoteWatch } from '../../common/remote-agent-interfaces.ts';

export class OfflineGate {
  readonly #peers: RemoteAgents;
  readonly #isShut: () => boolean;
  /** The watches that begin once the gate opens. */
  readonly #deferred = new Set<() => void>();
  #wasShut = false;

  constructor(peers: RemoteAgents, isShut: () => boolean) {
    this.#peers = peers;
    this.#isShut = isShut;
  }

  /** Whether to refuse a peer's watch or poke. */
  refuses(): boolean {
    const isShut = this.#isShut();
    this.#wasShut ||= isShut;
    return isShut;
  }

  poke(...poke: Parameters<RemoteAgents['poke']>): void {
    const answer = poke[4];
    if (this.refuses()) answer('unreachable');
    else this.#peers.poke(...poke);
  }

  watch(...watch: Parameters<RemoteAgents['watch']>): RemoteWatch {
    if (!this.refuses()) return this.#peers.watch(...watch);
    let remote: RemoteWatch | undefined;
    const begin = (): void => void (remote = this.#peers.watch(...watch));
    this.#deferred.add(begin);
    return {
      receipts: (frame) => remote?.receipts(frame),
      end: () => void (this.#deferred.delete(begin) || remote?.end()),
    };
  }

  /** Call it at each change of trust. */
  review(topic: string): void {
    if (!this.#wasShut || this.#isShut()) return;
    this.#wasShut = false;
    // Behind the event that tells the agent of this change.
    queueMicrotask(() => {
      for (const begin of this.#deferred) begin();
      this.#deferred.clear();
      this.#peers.reconsider(topic);
    });
  }
}
