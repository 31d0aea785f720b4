/**
 * Each key rotation starts a new store at every keeper. This file saves the id and encryption key of each older store
 * that this device has not finished reading. Only the current store's id and key are derived from the group key, so a
 * restart would otherwise lose access to the older stores and their unread messages.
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
 * Each key rotation makes the group start a new store at every keeper. This device saves the encryption key of each
 * superseded store until it has downloaded everything in that store. It saves at most this many keys (our choice). That
 * is twice the 64 that it needs, with up to 16 keepers and up to 4 superseded stores at each.
 */
const MAX_RETIRED = 128;

export class RetiredStores {
  readonly #port: RetiredStoresPort;
  #all: readonly Retired[];

  constructor(port: RetiredStoresPort) {
    this.#port = port;
    this.#all = (port.saved.get(KEY) as readonly Retired[] | undefined) ?? [];
  }

  /**
   * Each rotation of the group key starts a new store at a keeper. This returns the ids and keys of the earlier stores
   * at `keeper` that this device has not finished reading, oldest first.
   */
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
