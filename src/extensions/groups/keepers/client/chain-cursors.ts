/** This device's saved read positions in the chains at keepers, so that a restart reads only new items. Sans-I/O. */
import type { KeeperSyncPort } from './keeper-sync-port.ts';
import { START, type ChainCursor, type RemoteChain, type RemoteStore } from './remote-store-state.ts';

/** Saved cursors of one group (our choice: enough for 500 documents at 8 members). */
const MAX_CURSORS = 4_096;

type Port = Pick<KeeperSyncPort, 'remember' | 'forget'>;

export class ChainCursors {
  readonly #port: Port;
  /** The cursors by {@link keyOf}, least recently saved first. `undefined` marks a chain that has to be read again. */
  readonly #all: Map<string, ChainCursor | undefined>;

  constructor(port: Port, saved: ReadonlyMap<string, ChainCursor | undefined>) {
    this.#port = port;
    this.#all = new Map(saved);
  }

  /** @returns where to resume reading a chain, and whether a fault requires reading all of it again */
  of(storeId: string, chainId: string): readonly [read: ChainCursor, isAgain: boolean] {
    const key = keyOf(storeId, chainId);
    const cursor = this.#all.get(key);
    return [cursor ?? START, this.#all.has(key) && cursor === undefined];
  }

  remember({ sealed, pins }: RemoteStore, chain: RemoteChain): void {
    // The items of a pinned chain are merged only at its end, so a restart has to read them again.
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
