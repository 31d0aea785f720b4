/**
 * The state about keepers that all groups of a node share: the friends that may be keepers, and the readers of this
 * device's mailboxes. The connections to keepers are in `shared-keeper-connections.ts`, which loads on demand.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { RemoteAgents } from '../../../runtime/broadcast/remote-agent-interfaces.ts';

/**
 * A callback that receives each item that a keeper delivers from this device's mailbox.
 * @param took the callback calls this function once the item's content is on disk. The keeper then deletes the item
 * @returns whether the callback could decrypt the item
 */
export type MailboxReader = (bytes: Uint8Array, took: () => void) => boolean;

/** The calls that the registry makes on the node's connections to keepers. */
export interface KeeperConnections {
  nameOf(keeper: PeerId): string | undefined;
  /** Called when the peer has added this user as a pal. */
  befriendedBy(peer: PeerId): void;
  /** Offers a new reader the mailbox items that no other reader could decrypt. */
  offerUnopened(reads: MailboxReader): void;
}

/** Passes a peer's addresses to connection management. */
interface LinksByAddress {
  told(peer: PeerId, addresses: readonly string[]): void;
}

export class KeeperRegistry {
  readonly our: PeerId;
  readonly peers: RemoteAgents;
  /** The keeper agent's topic on the wire. */
  readonly topic: string;
  /** The node's connections to keepers. `connectionsOf` sets them when a group first sends a request to a keeper. */
  connections: KeeperConnections | undefined;
  readonly #friends = new Set<PeerId>();
  readonly #listeners = new Set<() => void>();
  readonly #readers = new Set<MailboxReader>();
  readonly #links: LinksByAddress | undefined;

  /** @param links dials keepers that are no friends of this user */
  constructor(our: PeerId, peers: RemoteAgents, topic: string, links?: LinksByAddress) {
    this.our = our;
    this.peers = peers;
    this.topic = topic;
    this.#links = links;
  }

  get readers(): ReadonlySet<MailboxReader> {
    return this.#readers;
  }

  /** The peers that the user has added. */
  get friends(): readonly PeerId[] {
    return [...this.#friends];
  }

  /**
   * Gives connection management the addresses that members have announced for a keeper, so that it can dial the keeper.
   */
  find(keeper: PeerId, addresses: readonly string[]): void {
    this.#links?.told(keeper, addresses);
  }

  /** The display name of a keeper's user, if the keeper has sent it. */
  nameOf(keeper: PeerId): string | undefined {
    return this.connections?.nameOf(keeper);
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
