/**
 * Each key rotation starts a new store at every keeper. This file saves the id and encryption key of each older store
 * that this device has not finished reading. Only the current store's id and key are derived from the group key, so a
 * restart would otherwise lose access to the older stores and their unread messages. An upgrade of the group's
 * protocol version copies the list to the upgraded group.
 */
import type { PeerId } from '../../../../../base/ids.ts';
import { RETIRED_STORES } from '../../../core/group-storage.ts';
import { storeWith } from '../../../keys/keeper-store-keys.ts';
import type { KeeperStoreKeys, RemoteStore } from '../remote-store-state.ts';

/** The id of a chain whose replica was not open when this device read the store, and the hash of its last item. */
export type Pin = readonly [chain: string, tip: string];
/** A store has no pins until this device has read it to its end. Until then, it has its protocol version instead. */
type Retired = readonly [
  keeper: PeerId,
  id: string,
  key: Uint8Array,
  pins?: readonly Pin[] | null,
  version?: number,
  isUntrusted?: true,
];

type Origin = Pick<RemoteStore, 'isBeforeUpgrade' | 'isOfV1' | 'isUntrusted'>;

export interface RetiredStoresPort {
  /** The group's current protocol version. */
  readonly version: number;
  readonly saved: ReadonlyMap<string, unknown>;
  save(key: string, value: unknown): void;
}

/** The most saved keys of superseded stores (our choice: 16 keepers, each with 4 being read and 4 pinned). */
const MAX_RETIRED = 128;
/** The most stores with pinned chains at one keeper (our choice). The oldest is forgotten first. */
const MAX_PINNED = 4;
/** The most untrusted stores at one keeper (our choice). A removed member must not push the others off the list. */
const MAX_UNTRUSTED = 4;
/** The most stores at a keeper that this device does not ask (our choice). The app may have dropped it for good. */
const MAX_UNASKED = 4;

export class RetiredStores {
  readonly #port: RetiredStoresPort;
  #all: readonly Retired[];

  constructor(port: RetiredStoresPort) {
    this.#port = port;
    this.#all = (port.saved.get(RETIRED_STORES) as readonly Retired[] | undefined) ?? [];
  }

  /** The peers at which this device has yet to read, or has pinned, an earlier store. */
  get keepers(): readonly PeerId[] {
    return [...new Set(this.#all.map(([keeper]) => keeper))];
  }

  /** The earlier stores at `keeper` that this device has not finished reading, oldest first. */
  at(keeper: PeerId): readonly (readonly [KeeperStoreKeys, Origin])[] {
    return this.#all.flatMap(([at, , key, pins, version = Infinity, isUntrusted = false]) =>
      at === keeper && !pins
        ? [[storeWith(key), { isBeforeUpgrade: version < this.#port.version, isOfV1: version === 1, isUntrusted }]]
        : [],
    );
  }

  /** The earlier stores at `keeper` in which only pinned chains are left to read, oldest first. */
  pinnedAt(keeper: PeerId): readonly (readonly [KeeperStoreKeys, Map<string, string>])[] {
    return this.#all.flatMap(([at, , key, pins]) => (at === keeper && pins ? [[storeWith(key), new Map(pins)]] : []));
  }

  /** Records that only these chains are left to read in a store. If there are none, the store is forgotten. */
  pin(id: string, pins: readonly Pin[]): void {
    const store = this.#all.find(([, other]) => other === id);
    if (store === undefined || pins.length === 0) return this.delete(id);
    const [keeper, , key] = store;
    this.#set(this.#all.map((one) => (one === store ? [keeper, id, key, pins] : one)));
    for (const [old] of this.pinnedAt(keeper).slice(0, -MAX_PINNED)) this.delete(old.id);
  }

  /** Saves a store with these pins in place of any that it had. Writes nothing if they are the same. */
  repin(keeper: PeerId, store: KeeperStoreKeys, pins: readonly Pin[]): void {
    const saved = this.#all.find(([, id]) => id === store.id)?.[3] ?? [];
    if (saved.join() === pins.join()) return;
    this.add(keeper, store);
    this.pin(store.id, pins);
  }

  add(keeper: PeerId, { id, key }: KeeperStoreKeys): void {
    const store: Retired = [keeper, id, key, null, this.#port.version];
    if (!this.#has(id)) this.#set([...this.#all, store].slice(-MAX_RETIRED));
  }

  addUnasked(keeper: PeerId, store: KeeperStoreKeys): void {
    if (this.at(keeper).length < MAX_UNASKED && this.#all.length < MAX_RETIRED) this.add(keeper, store);
  }

  addUntrusted(keeper: PeerId, { id, key }: KeeperStoreKeys): void {
    const count = this.at(keeper).filter(([, { isUntrusted }]) => isUntrusted).length;
    if (this.#has(id) || count >= MAX_UNTRUSTED || this.#all.length >= MAX_RETIRED) return;
    this.#set([...this.#all, [keeper, id, key, null, this.#port.version, true]]);
  }

  delete(id: string): void {
    if (this.#has(id)) this.#set(this.#all.filter(([, other]) => other !== id));
  }

  #has(id: string): boolean {
    return this.#all.some(([, other]) => other === id);
  }

  #set(all: readonly Retired[]): void {
    this.#all = all;
    this.#port.save(RETIRED_STORES, all.length === 0 ? undefined : all);
  }
}
