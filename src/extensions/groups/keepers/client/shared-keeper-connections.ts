/**
 * A node's client connections to keepers, which all its groups share, and its mailbox at each. A friend may run a
 * release without a keeper, which refuses subscriptions. So only one group subscribes at first, and the other groups
 * wait until the friend has accepted that subscription. I/O adapter.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { keepNewest } from '../../../../base/util/fifo-eviction.ts';
import { isPersonName } from '../../../../marks/name-validation.ts';
import type { RemoteWatch } from '../../../../runtime/common/remote-agent-interfaces.ts';
import type { KeeperConnections, KeeperRegistry, MailboxReader } from './keeper-registry.ts';
import { KeeperStoreClient, type KeeperStoreEvents } from '../../../keepers/keeper-store-client.ts';
import { POST, RELEASE, TOOK, type MailboxItem, type Post, type Put } from '../../../keepers/wire.ts';

/** The most items from one keeper that no open group could decrypt: as many as one mailbox holds. */
const MAX_UNOPENED = 64;

/** This node's subscriptions at one keeper. One group probes, and the others wait until the keeper accepts it. */
interface Gate {
  readonly followers: Set<() => void>;
  isOpen: boolean;
  /** The subscription to this device's mailbox. It starts once the keeper has accepted a group. */
  mailbox: RemoteWatch | undefined;
  asks: (() => void) | undefined;
  /** Whether the keeper has sent this node its display name or its addresses. A keeper sends those to its friends. */
  isIntroduced?: boolean;
  readonly waiting: Set<() => void>;
  /** The refusal that was last reported. */
  refusal?: string;
}

/** Returns the node's connections to keepers, and creates them at the first call. */
export function connectionsOf(registry: KeeperRegistry): SharedKeeperConnections {
  if (registry.connections instanceof SharedKeeperConnections) return registry.connections;
  return (registry.connections = new SharedKeeperConnections(registry));
}

export class SharedKeeperConnections extends KeeperStoreClient implements KeeperConnections {
  readonly #registry: KeeperRegistry;
  readonly #gates = new Map<PeerId, Gate>();
  /** The display name of each keeper's user. */
  readonly #names = new Map<PeerId, string>();
  /** Mailbox items that no running group could decrypt, by keeper and number. Their group may open later. */
  readonly #unopened = new Map<PeerId, Map<number, Uint8Array>>();

  constructor(registry: KeeperRegistry) {
    super(registry.peers, registry.topic);
    this.#registry = registry;
  }

  nameOf(friend: PeerId): string | undefined {
    return this.#names.get(friend);
  }

  befriendedBy(peer: PeerId): void {
    // A keeper tells its user's name only to pals, when they subscribe. So subscribe again if the name is missing.
    const gate = this.#gates.get(peer);
    if (gate?.isOpen === true && gate.isIntroduced !== true) for (const start of [...gate.followers]) start();
  }

  /**
   * Subscribes to a group's store at a keeper. The first accepted subscription also subscribes to this device's mailbox
   * there.
   * @returns a function that unsubscribes
   */
  override follow(keeper: PeerId, storeId: string, events: KeeperStoreEvents): () => void {
    const gate = this.#gates.get(keeper) ?? {
      followers: new Set(),
      isOpen: false,
      mailbox: undefined,
      asks: undefined,
      waiting: new Set(),
    };
    this.#gates.set(keeper, gate);
    let end: (() => void) | undefined;
    const start = (): void => {
      gate.asks ??= start;
      if (end !== undefined) {
        end();
        events.lost();
      }
      end = super.follow(keeper, storeId, {
        receivedState: (state) => {
          gate.isIntroduced ||= (state.name ?? state.addresses) !== undefined;
          if (isPersonName(state.name)) this.#names.set(keeper, state.name);
          events.receivedState(state);
        },
        lost: () => events.lost(),
        refused: (reason) => {
          this.#report(keeper, 'forbidden');
          events.refused(reason);
        },
        linked: () => {
          events.linked();
          gate.mailbox ??= this.#watchMailbox(keeper);
          gate.isOpen = true;
          for (const next of gate.waiting) if (gate.waiting.delete(next)) next();
        },
      });
    };
    gate.followers.add(start);
    if (gate.isOpen || gate.asks === undefined) start();
    else gate.waiting.add(start);
    return () => {
      gate.waiting.delete(start);
      end?.();
      if (gate.followers.delete(start) && gate.followers.size === 0) this.#leave(keeper, gate);
      if (gate.asks !== start) return;
      gate.asks = undefined;
      // The probing group leaves without an answer, so a waiting group probes in its place.
      const [next] = gate.waiting;
      if (next !== undefined && gate.waiting.delete(next)) next();
    };
  }

  /** Ends the mailbox subscription once no group uses the keeper, or the node would redial it for ever. */
  #leave(keeper: PeerId, { mailbox: items }: Gate): void {
    items?.end();
    this.#gates.delete(keeper);
    this.#unopened.delete(keeper);
    this.#names.delete(keeper);
  }

  override put(keeper: PeerId, put: Put, done: (refused: string | undefined) => void): void {
    super.put(keeper, put, (refused) => {
      if (refused === 'forbidden' || refused === 'full') this.#report(keeper, refused);
      done(refused);
    });
  }

  /** Many friends are no keepers, but the app expects a keeper that it has named to store. */
  #report(keeper: PeerId, refusal: 'forbidden' | 'full'): void {
    const gate = this.#gates.get(keeper);
    if (gate === undefined || gate.refusal === refusal || !this.#registry.named.has(keeper)) return;
    gate.refusal = refusal;
    this.#registry.refused(keeper, refusal);
  }

  post(keeper: PeerId, post: Post, done: (refused: string | undefined) => void): void {
    this.poke(keeper, POST, post, (refused) => {
      if (refused === 'full') this.#report(keeper, refused);
      done(refused);
    });
  }

  /** Asks a keeper to delete the encrypted store that holds one file. */
  release(keeper: PeerId, storeId: string, done: (refused: string | undefined) => void): void {
    this.poke(keeper, RELEASE, storeId, done);
  }

  offerUnopened(reads: MailboxReader): void {
    for (const [keeper, items] of this.#unopened)
      for (const [number, bytes] of [...items]) if (reads(bytes, this.#took(keeper, number))) items.delete(number);
  }

  #watchMailbox(keeper: PeerId): RemoteWatch {
    const items = new Map<number, Uint8Array>();
    this.#unopened.set(keeper, items);
    const received = ({ number, bytes }: MailboxItem): void => {
      for (const reads of [...this.#registry.readers]) if (reads(bytes, this.#took(keeper, number))) return;
      items.set(number, bytes);
      keepNewest(items, MAX_UNOPENED);
    };
    return this.followMailbox(keeper, this.#registry.our, () => items.clear(), received);
  }

  #took(keeper: PeerId, number: number): () => void {
    return () => this.poke(keeper, TOOK, [number], () => undefined);
  }
}
