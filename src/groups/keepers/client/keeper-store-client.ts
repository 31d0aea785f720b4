/**
 * The client side of the keeper protocol: the requests that subscribe to an encrypted store at a keeper, download its
 * items, upload new ones, and make it read-only. I/O adapter.
 */
import type { PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { dataIn, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import type { RemoteAgents } from '../../../runtime/broadcast/remote-agent-interfaces.ts';
import {
  CLOSE,
  HOLD,
  isKeeperStoreState,
  PUT,
  SUPERSEDE,
  type Put,
  type KeeperStoreState,
  type Supersession,
} from '../server/wire.ts';

/** The events of a subscription to an encrypted store. */
export interface KeeperStoreEvents {
  /** Called each time a link to the keeper is established. The keeper then sends the store's full state. */
  linked(): void;
  receivedState(state: KeeperStoreState): void;
  lost(): void;
  /** Called when the keeper refuses to let this device subscribe to the state of the encrypted store. */
  refused(): void;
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
    const watch = this.peers.watch(keeper, this.topic, `/shelf/${storeId}`, {
      acked: (refused) => (refused === undefined ? events.linked() : events.refused()),
      fact: (_mark, payload) => {
        const state = dataIn(payload);
        if (isKeeperStoreState(state)) events.receivedState(state);
      },
      rumors: () => undefined,
      lost: () => events.lost(),
      kicked: () => events.lost(),
    });
    return () => watch.end();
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
  ): () => void {
    const items: Uint8Array[] = [];
    let bytes = 0;
    return this.#once(keeper, `/shelf/${storeId}/${chain}/${after}`, (mark, data) => {
      if (mark === 'item' && isBytes(data) && bytes <= MAX_READ_BYTES) {
        items.push(data);
        bytes += data.length;
        return false;
      }
      done(items, Number.isSafeInteger(data) ? (data as number) : after);
      return true;
    });
  }

  put(keeper: PeerId, put: Put, done: (refused: string | undefined) => void): void {
    this.peers.poke(keeper, this.topic, PUT, encodePayload(put), done);
  }

  /** Closes a store, and has the keeper hold it. A keeper that holds no stores only closes it. */
  hold(keeper: PeerId, storeId: string): void {
    this.peers.poke(keeper, this.topic, HOLD, encodePayload(storeId), () => undefined);
    this.close(keeper, storeId);
  }

  supersede(keeper: PeerId, supersession: Supersession, done: (refused: string | undefined) => void): void {
    this.peers.poke(keeper, this.topic, SUPERSEDE, encodePayload(supersession), done);
  }

  close(keeper: PeerId, storeId: string): void {
    this.peers.poke(keeper, this.topic, CLOSE, encodePayload(storeId), () => undefined);
  }

  /**
   * Subscribes to `path` until `heard` returns true for the fact that completes the response.
   * @returns a function that cancels the request
   */
  #once(keeper: PeerId, path: string, heard: (mark: string, data: unknown) => boolean): () => void {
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
      kicked: end,
    });
    return end;
  }
}
