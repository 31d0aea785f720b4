/**
 * The access checks of member-hosted stores: members of a group act as keepers for each other, and so hold encrypted
 * shared data, such as a Yjs document, even if their own app has not opened it. I/O adapter.
 */
import { HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { RemoteAgents, Watcher } from '../../../runtime/common/remote-agent-interfaces.ts';
import { DROP, MEMBERS } from '../wire.ts';

/** Access to the agents of this node. */
export interface OwnAgents {
  watch(
    name: string,
    path: string,
    on: Pick<Watcher, 'acked' | 'kicked'> & { fact(mark: string, data: unknown): void },
  ): () => void;
  poke(name: string, mark: string, data: unknown): Promise<void>;
}

export class MemberHostedStores {
  readonly our: PeerId;
  readonly own: OwnAgents;
  readonly peers: RemoteAgents;
  /** The network name of the agent `hearsay/members`. */
  readonly topic: string;
  /** The access check of each hosted store, by its id. */
  readonly #lent = new Map<string, (peer: PeerId) => boolean>();
  /** For each store from before a group's upgrade, the id of the later store whose access check applies to it. */
  readonly #successors = new Map<string, string>();
  readonly #failed: (error: HearsayError) => void;

  /** @param failed called if a store could not be deleted */
  constructor(our: PeerId, own: OwnAgents, peers: RemoteAgents, topic: string, failed: (error: HearsayError) => void) {
    this.#failed = failed;
    this.our = our;
    this.own = own;
    this.peers = peers;
    this.topic = topic;
  }

  /**
   * Lets members use the store that this device hosts. Call it again when they have changed.
   * @param predecessors the stores from before the group's upgrade, which they may use, too
   */
  lend(storeId: string, predecessors: readonly string[], isMember: (peer: PeerId) => boolean): void {
    this.#lent.set(storeId, isMember);
    for (const id of predecessors) this.#successors.set(id, storeId);
    this.peers.reconsider(
      this.topic,
      [storeId, ...predecessors].map((id) => `/shelf/${id}`),
    );
  }

  takeBack(storeId: string): void {
    this.#lent.delete(storeId);
  }

  mayUse(peer: PeerId, storeId: string): boolean {
    const successor = this.#successors.get(storeId);
    if (successor !== undefined) return this.mayUse(peer, successor);
    return peer === this.our || this.#lent.get(storeId)?.(peer) === true;
  }

  /** Deletes a hosted store. If that fails, it expires as unused. */
  drop(storeId: string): void {
    this.#successors.delete(storeId);
    this.own.poke(MEMBERS, DROP, storeId).catch((cause: HearsayError) => {
      // The agent does not run on a node that stores nothing for others, or that is closing.
      if (cause.code === 'HEARSAY_CLOSED') return;
      const message = `Deleting a group's documents failed. ${cause.message}`;
      this.#failed(new HearsayError('HEARSAY_STORE_FAILED', { field: 'store', message, cause }));
    });
  }
}
