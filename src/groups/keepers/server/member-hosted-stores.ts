/**
 * The client for member-hosted stores: members of a group act as keepers for each other, and so hold encrypted shared
 * data, such as a Yjs document, even if their own app has not opened it. A device also reads the store that it hosts
 * itself, since its own app may need the data that other members have uploaded there. I/O adapter.
 */
import type { PeerId } from '../../../base/ids.ts';
import { dataIn, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import type { RemoteAgents, Watcher } from '../../../runtime/broadcast/remote-agent-interfaces.ts';
import { KeeperStoreClient } from '../client/keeper-store-client.ts';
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

export class MemberHostedStores extends KeeperStoreClient {
  readonly #our: PeerId;
  readonly #own: OwnAgents;
  /** The access check of each store that this device hosts, by store id. */
  readonly #lent = new Map<string, (peer: PeerId) => boolean>();

  /**
   * @param topic the network name (a hash) of `hearsay/members`, the built-in agent through which each member's node
   *   stores encrypted data for the other members, as a keeper does
   */
  constructor(our: PeerId, own: OwnAgents, peers: RemoteAgents, topic: string) {
    super(withOwn(our, own, peers), topic);
    this.#our = our;
    this.#own = own;
  }

  /**
   * Lets a group's members use the encrypted store that this device hosts for them. Call it again when the members have
   * changed.
   */
  lend(storeId: string, isMember: (peer: PeerId) => boolean): void {
    this.#lent.set(storeId, isMember);
    this.peers.reconsider(this.topic, [`/shelf/${storeId}`]);
  }

  takeBack(storeId: string): void {
    this.#lent.delete(storeId);
  }

  mayUse(peer: PeerId, storeId: string): boolean {
    return peer === this.#our || this.#lent.get(storeId)?.(peer) === true;
  }

  /** Deletes an encrypted store that this device hosts for members, as when it leaves the group. */
  drop(storeId: string): void {
    this.#own.poke(MEMBERS, DROP, storeId).catch(() => undefined);
  }
}

/**
 * Wraps the interface for requests to agents on other nodes, so that a request addressed to this node itself goes to
 * the local agent that hosts stores for members.
 */
function withOwn(our: PeerId, own: OwnAgents, peers: RemoteAgents): RemoteAgents {
  return {
    watch: (peer, topic, path, watcher) => {
      if (peer !== our) return peers.watch(peer, topic, path, watcher);
      const end = own.watch(MEMBERS, path, {
        acked: (refused) => watcher.acked(refused),
        fact: (mark, data) => watcher.fact(mark, encodePayload(data, Infinity)),
        kicked: (reason) => watcher.kicked(reason),
      });
      return { receipts: () => undefined, end };
    },
    poke: (peer, topic, mark, payload, answer) => {
      if (peer !== our) return peers.poke(peer, topic, mark, payload, answer);
      own.poke(MEMBERS, mark, dataIn(payload)).then(
        () => answer(undefined),
        ({ value }: { readonly value?: unknown }) => answer(typeof value === 'string' ? value : 'failed'),
      );
    },
    disconnect: (peer, reason) => peers.disconnect(peer, reason),
    reconsider: (topic, paths, peer) => peers.reconsider(topic, paths, peer),
  };
}
