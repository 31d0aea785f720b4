/**
 * The client side of the keeper protocol, for groups and outboxes: the requests that subscribe to an encrypted store or
 * a mailbox at a keeper, download items, upload new ones, and make a store read-only. I/O adapter.
 */
import type { PeerId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { dataIn, encodePayload } from '../../marks/payload-cbor-codec.ts';
import type { RemoteAgents, RemoteWatch } from '../../runtime/common/remote-agent-interfaces.ts';
import {
  CLOSE,
  HOLD,
  isKeeperStoreState,
  isMailboxItem,
  PUT,
  SUPERSEDE,
  type MailboxItem,
  type Put,
  type KeeperStoreState,
  type Supersession,
} from './wire.ts';

/** The events of a subscription at a keeper. */
export interface KeeperEvents {
  /** Called each time a link to the keeper is established. The keeper then sends the full state. */
  linked(): void;
  lost(): void;
  refused(reason: string): void;
}

export interface KeeperStoreEvents extends KeeperEvents {
  receivedState(state: KeeperStoreState): void;
}

/** The most bytes buffered for one read: twice the 1 MiB after which a correct keeper ends its answer. */
const MAX_READ_BYTES: number = 2 * 2 ** 20;
const NOTHING = new Uint8Array(0);

export class KeeperStoreClient {
  protected readonly peers: RemoteAgents;
  protected readonly topic: string;

  /** `topic` is the network name of the keeper's agent. */
  constructor(peers: RemoteAgents, topic: string) {
    this.peers = peers;
    this.topic = topic;
  }

  /**
   * Subscribes to the state of an encrypted store at a keeper: its chains' tips, and whether it is closed.
   * @returns a function that unsubscribes
   */
  follow(keeper: PeerId, storeId: string, events: KeeperStoreEvents): () => void {
    const watch = this.watch(keeper, `/shelf/${storeId}`, events, (_mark, state) => {
      if (isKeeperStoreState(state)) events.receivedState(state);
    });
    return () => watch.end();
  }

  /** Subscribes to the boxes that wait in a mailbox of this device, and to each new one. */
  followMailbox(keeper: PeerId, name: string, linked: () => void, received: (item: MailboxItem) => void): RemoteWatch {
    const events = { linked, lost: () => undefined, refused: () => undefined };
    return this.watch(keeper, `/letters/${name}`, events, (_mark, item) => isMailboxItem(item) && received(item));
  }

  watch(keeper: PeerId, path: string, events: KeeperEvents, fact: (mark: string, data: unknown) => void): RemoteWatch {
    return this.peers.watch(keeper, this.topic, path, {
      acked: (refused) => (refused === undefined ? events.linked() : events.refused(refused)),
      fact: (mark, payload) => fact(mark, dataIn(payload)),
      rumors: () => undefined,
      lost: () => events.lost(),
      kicked: () => events.lost(),
    });
  }

  poke(keeper: PeerId, mark: string, data: unknown, done: (refused: string | undefined) => void): void {
    this.peers.poke(keeper, this.topic, mark, encodePayload(data), done);
  }

  /** Requests the encrypted summary of a chain. @returns a function that cancels the request */
  ask(keeper: PeerId, storeId: string, chain: string, done: (summary: Uint8Array) => void): () => void {
    return this.#once(keeper, `/shelf/${storeId}/${chain}`, (_mark, data) => {
      done(isBytes(data) ? data : NOTHING);
      return true;
    });
  }

  /** Asks for the items after that number. @param done gets them with the number of the last one @returns ends it */
  read(
    keeper: PeerId,
    storeId: string,
    chain: string,
    after: number,
    done: (items: readonly Uint8Array[], last: number) => void,
    kicked?: () => void,
  ): () => void {
    const items: Uint8Array[] = [];
    let bytes = 0;
    const heard = (mark: string, data: unknown): boolean => {
      if (mark === 'item' && isBytes(data) && bytes <= MAX_READ_BYTES) {
        items.push(data);
        bytes += data.length;
        return false;
      }
      done(items, Number.isSafeInteger(data) ? (data as number) : after);
      return true;
    };
    return this.#once(keeper, `/shelf/${storeId}/${chain}/${after}`, heard, kicked);
  }

  put(keeper: PeerId, put: Put, done: (refused: string | undefined) => void): void {
    this.poke(keeper, PUT, put, done);
  }

  /** Closes a store, and has the keeper hold it. A keeper that holds no stores only closes it. */
  hold(keeper: PeerId, storeId: string): void {
    this.poke(keeper, HOLD, storeId, () => undefined);
    this.close(keeper, storeId);
  }

  supersede(keeper: PeerId, supersession: Supersession, done: (refused: string | undefined) => void): void {
    this.poke(keeper, SUPERSEDE, supersession, done);
  }

  close(keeper: PeerId, storeId: string): void {
    this.poke(keeper, CLOSE, storeId, () => undefined);
  }

  /**
   * Subscribes to `path` until `heard` returns true for the fact that completes the response.
   * @returns a function that cancels the request
   */
  #once(
    keeper: PeerId,
    path: string,
    heard: (mark: string, data: unknown) => boolean,
    kicked?: () => void,
  ): () => void {
    let isOver = false;
    const end = (): void => {
      if (isOver) return;
      isOver = true;
      watch.end();
    };
    const watch = this.peers.watch(keeper, this.topic, path, {
      acked: () => undefined,
      fact: (mark, payload) => {
        if (!isOver && heard(mark, dataIn(payload))) end();
      },
      rumors: () => undefined,
      // A lost link ends the request. The caller repeats it once the keeper is connected again.
      lost: end,
      kicked: () => {
        end();
        kicked?.();
      },
    });
    return end;
  }
}
