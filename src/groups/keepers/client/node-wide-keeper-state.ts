/**
 * The state about keepers that all groups of a node share: the list of the user's friends, who may be asked to be
 * keepers, and the callbacks by which groups receive the sealed boxes from this device's mailboxes at keepers. The
 * connections to keepers are managed in `keeper-connection-pool.ts`, which loads with the first group.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { RemoteAgents } from '../../../runtime/broadcast/remote-agent-interfaces.ts';

/**
 * A callback that receives each item that a keeper delivers from this device's mailbox.
 * @param took the callback calls this function once the item's content is on disk. The keeper then deletes the item
 * @returns whether the callback could decrypt the item
 */
export type MailboxReader = (bytes: Uint8Array, took: () => void) => boolean;

/**
 * The methods of the object that manages this node's client connections to keepers, as far as they are needed by
 * {@link KeeperRegistry}, the class that holds the state about keepers that all of the node's groups share.
 */
export interface KeeperConnections {
  nameOf(keeper: PeerId): string | undefined;
  /** Called when the peer has added this user as a pal. */
  befriendedBy(peer: PeerId): void;
  /**
   * Passes to a newly registered callback the sealed boxes that have arrived from this device's mailboxes at keepers,
   * and that none of the node's open groups could decrypt. They may be meant for the group that has registered the
   * callback.
   */
  offerUnopened(reads: MailboxReader): void;
}

/** Passes a peer's addresses to connection management. */
interface LinksByAddress {
  told(peer: PeerId, addresses: readonly string[]): void;
}

export class KeeperRegistry {
  readonly our: PeerId;
  readonly peers: RemoteAgents;
  /**
   * The identifier by which peers address `hearsay/keeper`, the built-in agent that makes a node a keeper. It is a hash
   * of the network's name and the agent's name.
   */
  readonly topic: string;
  /** The connections to keepers, for all groups. `undefined` until a group first talks to a keeper. */
  connections: KeeperConnections | undefined;
  /** Reports that a named keeper refuses to store for this node. */
  refused: (keeper: PeerId, reason: 'forbidden' | 'full') => void = () => undefined;
  #named: ReadonlyMap<PeerId, string> = new Map();
  readonly #friends = new Set<PeerId>();
  readonly #listeners = new Set<() => void>();
  readonly #readers = new Set<MailboxReader>();
  readonly #links: LinksByAddress | undefined;

  /**
   * @param links receives the addresses of keepers that are not friends of this user, so that the node's connection
   *   manager can dial them
   */
  constructor(our: PeerId, peers: RemoteAgents, topic: string, links?: LinksByAddress) {
    this.our = our;
    this.peers = peers;
    this.topic = topic;
    this.#links = links;
  }

  get readers(): ReadonlySet<MailboxReader> {
    return this.#readers;
  }

  /** The peers at which a group may begin a store: the named keepers, and the peers that the user has added. */
  get friends(): readonly PeerId[] {
    return [...new Set([...this.#named.keys(), ...this.#friends])];
  }

  /** The keepers of the option `keepers`, with their addresses. */
  get named(): ReadonlyMap<PeerId, string> {
    return this.#named;
  }

  name(keepers: ReadonlyMap<PeerId, string>): void {
    this.#named = keepers;
    for (const changed of [...this.#listeners]) changed();
  }

  /**
   * Gives connection management the addresses that members have announced for a keeper, so that it can dial the keeper.
   */
  find(keeper: PeerId, addresses: readonly string[]): void {
    this.#links?.told(keeper, addresses);
  }

  /** The display name that a keeper has sent, or else the host of a named one. */
  nameOf(keeper: PeerId): string | undefined {
    return this.connections?.nameOf(keeper) ?? this.#named.get(keeper)?.split('/')[2]?.replace(/:\d+$/, '');
  }

  /** Calls back when the friends change. @returns a function that unsubscribes */
  onFriends(changed: () => void): () => void {
    this.#listeners.add(changed);
    return () => void this.#listeners.delete(changed);
  }

  palChanged({ type, peer }: { readonly type: string; readonly peer: PeerId }): void {
    if (type === 'near') this.connections?.befriendedBy(peer);
    if (type !== 'meet' && type !== 'part') return;
    if (type === 'meet') this.#friends.add(peer);
    else this.#friends.delete(peer);
    for (const changed of [...this.#listeners]) changed();
  }

  /** Offers a reader all mailbox items, also earlier ones that are unread. @returns a function that unsubscribes */
  onMailboxItems(reads: MailboxReader): () => void {
    this.#readers.add(reads);
    this.connections?.offerUnopened(reads);
    return () => void this.#readers.delete(reads);
  }
}
