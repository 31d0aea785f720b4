/** How the groups of a node use shelves at other nodes. Shell. */
import type { PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { dataIn, encodePayload } from '../../../marks/payload.ts';
import type { RemoteAgents } from '../../../runtime/broadcast/remote-agents.ts';
import { CLOSE, isKeeperStoreState, PUT } from '../server/wire.ts';
import type { Put, KeeperStoreState } from '../server/wire.ts';

/** What comes of following a shelf. */
export interface KeeperStoreEvents {
  /** There is a new link. All that stands on the shelf follows. */
  linked(): void;
  receivedState(state: KeeperStoreState): void;
  lost(): void;
  /** The peer keeps nothing for us now. */
  refused(): void;
}

/** Twice what a keeper sends at once. A liar gets no more room. */
const MAX_READ_BYTES: number = 2 * 2 ** 20;
const NOTHING = new Uint8Array(0);

export class KeeperStoreLinks {
  protected readonly peers: RemoteAgents;
  protected readonly topic: string;

  /** @param topic of the agent on the wire that has the shelves */
  constructor(peers: RemoteAgents, topic: string) {
    this.peers = peers;
    this.topic = topic;
  }

  /** @returns ends it */
  follow(keeper: PeerId, shelf: string, events: KeeperStoreEvents): () => void {
    const watch = this.peers.watch(keeper, this.topic, `/shelf/${shelf}`, {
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

  /** Asks for the sealed summary of a chain. @returns ends it */
  ask(keeper: PeerId, shelf: string, chain: string, done: (summary: Uint8Array) => void): () => void {
    return this.#once(keeper, `/shelf/${shelf}/${chain}`, (_mark, data) => {
      done(isBytes(data) ? data : NOTHING);
      return true;
    });
  }

  /** Asks for the items after that number. @param done gets them with the number of the last one @returns ends it */
  read(
    keeper: PeerId,
    shelf: string,
    chain: string,
    after: number,
    done: (items: readonly Uint8Array[], last: number) => void,
  ): () => void {
    const items: Uint8Array[] = [];
    let bytes = 0;
    return this.#once(keeper, `/shelf/${shelf}/${chain}/${after}`, (mark, data) => {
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

  close(keeper: PeerId, shelf: string): void {
    this.peers.poke(keeper, this.topic, CLOSE, encodePayload(shelf), () => undefined);
  }

  /** A question whose answer has an end. @param heard returns whether that was all */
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
      // Whoever asked asks again at the next link.
      lost: end,
      kicked: end,
    });
    return end;
  }
}
