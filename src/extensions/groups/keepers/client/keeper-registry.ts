/**
 * The state about keepers that all groups of a node share: the list of the user's friends, who may be asked to be
 * keepers, and the callbacks by which groups receive the sealed boxes from this device's mailboxes at keepers. The
 * connections to keepers are managed in `shared-keeper-connections.ts`, which loads with the first group.
 */
import type { PeerId } from '../../../../base/ids.ts';
import type { RemoteAgents } from '../../../../runtime/common/remote-agent-interfaces.ts';

/** Gets each mailbox item, and returns whether it could decrypt it. Call `took` once it is on disk, to delete it. */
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
  /** The connections to keepers, for all groups. `undefined` until a group first talks to a keeper. */
  connections: KeeperConnections | undefined;
  /** Reports that a named keeper refuses to store for this node. */
  refused: (keeper: PeerId, reason: 'forbidden' | 'full') => void = () => undefined;
  /** The addresses in the option `keepers` at which this device has not met a peer yet, as after a restore. */
  unmet: readonly string[] = [];
  /** Whether a named keeper has refused a link for the difference of the clocks, and no link has come up since. */
  hasClockSkew = false;
  #named: ReadonlyMap<PeerId, string> = new Map();
  readonly #friends = new Set<PeerId>();
  readonly #listeners = new Set<() => void>();
  readonly #readers = new Set<MailboxReader>();
  readonly #links: LinksByAddress | undefined;

  /** `links` dials keepers that are no friends of this user. */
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

  /** Gives connection management a keeper's announced addresses. */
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
