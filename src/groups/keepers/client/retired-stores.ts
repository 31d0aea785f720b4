/**
 * Remembers the stores from before a key rotation that this device has yet to read to their end. The keyring derives
 * only the current store, so a restart would lose the others, and the messages in them.
 */
import type { PeerId } from '../../../base/ids.ts';
import { storeWith } from '../../keys/keeper-store-keys.ts';
import type { KeeperStoreKeys } from './remote-store-state.ts';

type Retired = readonly [keeper: PeerId, id: string, key: Uint8Array];

export interface RetiredStoresPort {
  readonly saved: ReadonlyMap<string, unknown>;
  save(key: string, value: unknown): void;
}

const KEY = 'keeper-retired';
/**
 * Each key rotation starts a new store at a keeper. This device saves the key of the earlier store until it has read
 * that store to its end. This is the most such keys (our choice). A device asks up to 16 friends to be keepers, and
 * reads up to 4 earlier stores at each, so this is twice the 64 keys that they need.
 */
const MAX_RETIRED = 128;

export class RetiredStores {
  readonly #port: RetiredStoresPort;
  #all: readonly Retired[];

  constructor(port: RetiredStoresPort) {
    this.#port = port;
    this.#all = (port.saved.get(KEY) as readonly Retired[] | undefined) ?? [];
  }

  /** A keeper's stores from before key rotations that this device has yet to read to their end, oldest first. */
  at(keeper: PeerId): readonly KeeperStoreKeys[] {
    return this.#all.filter(([at]) => at === keeper).map(([, , key]) => storeWith(key));
  }

  add(keeper: PeerId, { id, key }: KeeperStoreKeys): void {
    if (!this.#has(id)) this.#set([...this.#all, [keeper, id, key] as const].slice(-MAX_RETIRED));
  }

  delete(id: string): void {
    if (this.#has(id)) this.#set(this.#all.filter(([, other]) => other !== id));
  }

  #has(id: string): boolean {
    return this.#all.some(([, other]) => other === id);
  }

  #set(all: readonly Retired[]): void {
    this.#all = all;
    this.#port.save(KEY, all.length === 0 ? undefined : all);
  }
}
