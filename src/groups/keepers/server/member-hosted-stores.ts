/**
 * The access checks of member-hosted stores: members of a group act as keepers for each other, and so hold encrypted
 * shared data, such as a Yjs document, even if their own app has not opened it. I/O adapter.
 */
import { HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { RemoteAgents, Watcher } from '../../../runtime/broadcast/remote-agent-interfaces.ts';
import { DROP, MEMBERS } from './wire.ts';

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
  /**
   * The network name (a hash) of `hearsay/members`, the built-in agent through which each member's node stores
   * encrypted data for the other members, as a keeper does.
   */
  readonly topic: string;
  /**
   * This device stores encrypted data for the other members of its groups, as a keeper does. For the id of each such
   * store, this map has the function that tells whether a peer is a member, and so may use the store.
   */
  readonly #lent = new Map<string, (peer: PeerId) => boolean>();
  /**
   * A protocol upgrade gives a group a new store on this device, which hosts it for the other members as a keeper
   * would. This maps the id of each store from before an upgrade to the id of the store that replaced it. A peer may
   * use the old store only if it may use the new one.
   */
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
   * Lets a group's members use the encrypted store that this device hosts for them, in the role of a keeper. Call it
   * again when the members have changed.
   * @param predecessors the ids of the stores that this device hosted for the same group under earlier protocol
   *   versions. The same members may use those, too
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

  /**
   * Deletes an encrypted store that this device hosts for members, as when it leaves the group. If that fails, the
   * store stays on disk until it expires as unused.
   */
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
