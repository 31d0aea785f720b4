/** This device's saved read positions in the chains at keepers, so that a restart reads only new items. Sans-I/O. */
import type { KeeperSyncPort } from './keeper-sync-port.ts';
import { START } from './remote-store-state.ts';
import type { ChainCursor, RemoteChain, RemoteStore } from './remote-store-state.ts';

/**
 * The most read positions that this device saves for one group (our choice). It needs one for each chain that it reads,
 * and a keeper has one chain for each replica, such as a Yjs document. So the limit is enough for 500 documents that
 * are each stored at 8 keepers.
 */
const MAX_CURSORS = 4_096;

type Port = Pick<KeeperSyncPort, 'remember' | 'forget'>;

export class ChainCursors {
  readonly #port: Port;
  /**
   * This device's read position in each chain at a keeper, keyed by store id and chain id, least recently saved first.
   * The value `undefined` means that the chain must be read again from its start, because items were missing or
   * altered.
   */
  readonly #all: Map<string, ChainCursor | undefined>;

  constructor(port: Port, saved: ReadonlyMap<string, ChainCursor | undefined>) {
    this.#port = port;
    this.#all = new Map(saved);
  }

  /**
   * Looks up this device's saved read position in a chain at a keeper.
   * @returns where to resume reading, and whether the whole chain must be read again because items were missing or
   *   altered in an earlier read
   */
  of(storeId: string, chainId: string): readonly [read: ChainCursor, isAgain: boolean] {
    const key = keyOf(storeId, chainId);
    const cursor = this.#all.get(key);
    return [cursor ?? START, this.#all.has(key) && cursor === undefined];
  }

  remember({ sealed, pins }: RemoteStore, chain: RemoteChain): void {
    // Save no read position for a store of an earlier group key whose chains are verified against saved hashes of their
    // last items (`pins`). The downloaded items stay in memory, unmerged, until the last one arrives, so after a
    // restart the download has to begin again.
    if (pins) return;
    const key = keyOf(sealed.id, chain.sealed.id);
    const cursor = chain.againMs === Infinity ? chain.read : undefined;
    // A Map keeps insertion order, so this moves the key to the end.
    this.#all.delete(key);
    this.#all.set(key, cursor);
    this.#port.remember(key, cursor);
    const [oldest] = this.#all.keys();
    if (this.#all.size > MAX_CURSORS) this.#delete(oldest!);
  }

  forget(storeId: string, chainId: string): void {
    this.#delete(keyOf(storeId, chainId));
  }

  #delete(key: string): void {
    if (this.#all.delete(key)) this.#port.forget(key);
  }
}

function keyOf(storeId: string, chainId: string): string {
  return `${storeId}/${chainId}`;
}
