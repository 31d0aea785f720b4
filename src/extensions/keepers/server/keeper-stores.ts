/**
 * A keeper's index of the encrypted stores of its friends' groups, with their quota and expiry. A store
 * holds chains of items that the keeper cannot read, and is called a shelf on the wire and on disk. Sans-I/O.
 *
 * A store's id is a capability that only members know. But only friends of the keeper can create a store, and it counts
 * against their share of the quota.
 */
import type { PeerId } from '../../../base/ids.ts';
import {
  advanced,
  firstToRead,
  isIntact,
  isNewUse,
  newChain,
  refusalOfPut,
  RESERVE_SHARE,
  stateOfChain,
  withoutClaim,
  type ChainPosition,
} from './store-rules.ts';
import { FILE_CHAIN, type Put, type KeeperStoreState } from '../wire.ts';

export interface KeeperStoreLimits {
  /** The quota of all stores. Past it, uploads are refused. */
  readonly maxBytes: number;
  /** The most stores. Past it, a new one is refused. */
  readonly maxStores: number;
  /** The most chains in one store. */
  readonly maxChains: number;
  /** A store that is unused for this long is deleted, in ms. */
  readonly unusedMs: number;
  /** How long items outlive their snapshot, in ms, so that a just-removed member cannot destroy unread ones. */
  readonly replacedMs: number;
}

/** A write to the keeper's disk. A value of `undefined` deletes the key. */
export interface KeeperWrite {
  readonly key: string;
  readonly value: unknown;
}

/** A loaded record with its size in bytes. Of items and summaries, only the size is loaded. */
export interface KeeperRecord extends KeeperWrite {
  readonly bytes: number;
}

/** The effects of a request: writes for the disk, and then updates for the stores' subscribers. */
export interface KeeperOutcome {
  readonly changes: readonly KeeperWrite[];
  readonly updates: readonly { readonly storeId: string; readonly state: KeeperStoreState }[];
}

type PersonOf = (device: string) => string;

interface Chain extends ChainPosition {
  readonly name: string;
  summaryBytes: number;
  /** The size of each item that is still there, by number, oldest first. */
  readonly items: Map<number, number>;
  itemBytes: number;
  /** The bytes of the items from the latest snapshot on. */
  neededBytes: number;
}

interface KeeperStore {
  readonly id: string;
  /** The friend whose quota the store counts against. For a member-hosted store, its own id. */
  by: string;
  usedMs: number;
  isClosed: boolean;
  readonly chains: Map<string, Chain>;
}

export type SavedKeeperStore = readonly [by: string, usedMs: number, isClosed: boolean];
export type SavedChain = readonly [last: number, tip: string, mark: string, whole: number, wholeMs: number, by: PeerId];

/** The agent name under which a node saves these records. No running agent has it, so they stay out of RAM. */
export const KEPT = 'hearsay/kept';
/** Charged for each store, chain and item beside its content, for RAM and disk. */
const OVERHEAD_BYTES = 128;
/** Files leave the rest of the bytes and of the stores to messages (our choice). */
const FILE_SHARE = 3 / 4;
/** The most items and bytes in the answer to one read (our choice: about a tenth of a second). */
const MAX_READ = 4_096;
const MAX_READ_BYTES: number = 2 ** 20;

export class KeeperStores {
  readonly #limits: KeeperStoreLimits;
  readonly #stores = new Map<string, KeeperStore>();
  #bytes = 0;
  /** The bytes in use, by the device that is charged for them, or by the id of a member-hosted store. */
  readonly #shares = new Map<string, number>();
  readonly #personOf: PersonOf;
  /** The writes of the current call, which it returns. */
  #changes: KeeperWrite[] = [];
  readonly #changed = new Map<Chain, KeeperStore>();
  /** The keys of the loaded records whose store or chain was lost to damage. */
  readonly #strays: string[] = [];

  /** `saved` may be in any order. `personOf` names a device's owner: a person's devices share one quota. */
  constructor(limits: KeeperStoreLimits, saved: readonly KeeperRecord[] = [], personOf: PersonOf = (device) => device) {
    this.#limits = limits;
    this.#personOf = personOf;
    const kinds: Readonly<Record<string, KeeperRecord[]>> = { shelf: [], chain: [], summary: [], item: [] };
    for (const one of saved) kinds[one.key.slice(0, one.key.indexOf('/'))]?.push(one);
    const { shelf: stores = [], chain: chains = [], summary: summaries = [], item: items = [] } = kinds;
    for (const { key, value } of stores) this.#add(key.split('/')[1]!, value as SavedKeeperStore);
    for (const { key, value } of chains) {
      const [, id, name] = key.split('/');
      const store = this.#stores.get(id!);
      if (store === undefined) this.#strays.push(key);
      else this.#begin(store, name!, positionIn(value as SavedChain));
    }
    for (const { key, bytes } of summaries) {
      const place = this.#at(key);
      if (place === undefined) this.#strays.push(key);
      else this.#summarize(...place, bytes);
    }
    this.#restore(items);
  }

  /** Must be fast: there may be a hundred thousand items, and the node's start waits for this. */
  #restore(items: readonly KeeperRecord[]): void {
    const byChain = new Map<string, (readonly [number: number, bytes: number])[]>();
    for (const { key, bytes } of items) {
      const end = key.lastIndexOf('/');
      const chain = key.slice(0, end);
      const found = byChain.get(chain) ?? [];
      if (found.length === 0) byChain.set(chain, found);
      found.push([Number(key.slice(end + 1)), bytes]);
    }
    for (const [key, found] of byChain) {
      const [store, chain] = this.#at(key) ?? [];
      for (const [number, bytes] of found.sort(([a], [b]) => a - b))
        if (store === undefined || chain === undefined) this.#strays.push(`${key}/${number}`);
        else this.#addItem(store, chain, number, bytes);
    }
  }

  /** The store and the chain that a database key names. */
  #at(key: string): readonly [KeeperStore, Chain] | undefined {
    const [, id, name] = key.split('/');
    const store = this.#stores.get(id!);
    const chain = store?.chains.get(name!);
    return store && chain && [store, chain];
  }

  /** Withdraws what the loaded records claim and cannot serve, after damage. @returns the writes for the disk */
  audit(): readonly KeeperWrite[] {
    this.#changes = this.#strays.splice(0).map((key) => ({ key, value: undefined }));
    for (const store of [...this.#stores.values()]) {
      const damaged = [...store.chains.values()].filter((chain) => !isIntact(chain, [...chain.items.keys()]));
      // A part of a file is of no use, and its closed store would refuse the rest.
      if (damaged.length > 0 && store.chains.size === 1 && store.chains.has(FILE_CHAIN)) this.#remove(store);
      else for (const chain of damaged) this.#withdrawClaim(store, chain);
    }
    this.#changed.clear();
    return this.#changes;
  }

  #withdrawClaim(store: KeeperStore, chain: Chain): void {
    for (const number of [...chain.items.keys()]) if (number > chain.last) this.#drop(store, chain, number);
    Object.assign(chain, withoutClaim(chain), { neededBytes: 0 });
    this.#summarize(store, chain, 0);
    this.#changes.push({ key: `summary/${store.id}/${chain.name}`, value: undefined }, savedChain(store, chain));
  }

  get count(): number {
    return this.#stores.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The number of friends who have a store here. */
  get friends(): number {
    return this.#sharesOfPeople().size;
  }

  has(id: string): boolean {
    return this.#stores.has(id);
  }

  state(id: string): KeeperStoreState {
    const { isClosed = false, chains = new Map<string, Chain>() } = this.#stores.get(id) ?? {};
    return { isClosed, chains: statesOf(chains.values()) };
  }

  /** Postpones a store's expiry, at most once a day. Returns the writes. */
  use(id: string, nowMs: number): readonly KeeperWrite[] {
    const store = this.#stores.get(id);
    if (store === undefined || !isNewUse(store.usedMs, nowMs)) return [];
    store.usedMs = nowMs;
    return [saved(store)];
  }

  /**
   * Appends an item, replaces the summary, or both: a compare-and-swap on `put.after`.
   * @param isFriend whether a peer may own stores. Without it, any writer can create one
   * @param tip the hash of the item
   * @returns the reason for a refusal, or the writes and the updates for subscribers
   */
  put(
    src: PeerId,
    isFriend: ((peer: PeerId) => boolean) | undefined,
    put: Put,
    tip: string,
    nowMs: number,
  ): string | KeeperOutcome {
    const known = this.#stores.get(put.shelf);
    const owner = (known ?? this.#stores.get(put.beside ?? ''))?.by;
    const hasOwner = owner !== undefined && isFriend?.(owner as PeerId) !== false;
    const by = hasOwner ? owner : isFriend === undefined ? put.shelf : src;
    if (isFriend?.(by as PeerId) === false) return 'forbidden';
    const before = known?.chains.get(put.chain);
    const refusal = this.#refusalOf(known, put);
    if (refusal !== undefined) return refusal;
    if (!this.#hasRoom(known, put)) return 'full';
    this.#changes = [...this.use(put.shelf, nowMs)];
    const store = known ?? this.#add(put.shelf, [by, nowMs, false]);
    if (known === undefined) this.#changes.push(saved(store));
    else if (store.by !== by) this.#give(store, by);
    this.#write(store, before ?? this.#begin(store, put.chain, newChain(src, nowMs)), put, tip, nowMs);
    return { changes: this.#changes, updates: this.#takeUpdates() };
  }

  #refusalOf(store: KeeperStore | undefined, put: Put): string | undefined {
    const hasRoomForChain = (store?.chains.size ?? 0) < this.#limits.maxChains;
    return refusalOfPut({ isClosed: store?.isClosed === true, hasRoomForChain }, store?.chains.get(put.chain), put);
  }

  /** Makes a store read-only for good, as after a key rotation or a file's complete upload. */
  close(id: string): KeeperOutcome {
    const store = this.#stores.get(id);
    if (store === undefined || store.isClosed) return { changes: [], updates: [] };
    store.isClosed = true;
    return { changes: [saved(store)], updates: [{ storeId: id, state: { isClosed: true, chains: {} } }] };
  }

  /** Deletes an encrypted store with all its chains. @returns the writes for the disk */
  drop(id: string): readonly KeeperWrite[] {
    this.#changes = [];
    const store = this.#stores.get(id);
    if (store !== undefined) this.#remove(store);
    this.#changed.clear();
    return this.#changes;
  }

  /** Deletes a file's store, but only for its uploader's person: removed members know the id, too. */
  release(src: PeerId, id: string): 'not-yours' | readonly KeeperWrite[] {
    const chains = [...(this.#stores.get(id)?.chains.values() ?? [])];
    const isTheirs = ({ name, by }: Chain): boolean =>
      name === FILE_CHAIN && this.#personOf(by) === this.#personOf(src);
    if (!chains.every(isTheirs)) return 'not-yours';
    return chains.length === 0 ? [] : this.drop(id);
  }

  /** The item numbers for one read after `number`. */
  after(id: string, name: string, number: number): readonly number[] {
    const chain = this.#stores.get(id)?.chains.get(name);
    if (chain === undefined) return [];
    const found: number[] = [];
    let room = MAX_READ_BYTES;
    for (const [each, bytes] of chain.items) {
      if (each < firstToRead(chain, number)) continue;
      if (room <= 0 || found.length >= MAX_READ) break;
      found.push(each);
      room -= bytes;
    }
    return found;
  }

  /** Deletes expired stores, and items that a snapshot replaced more than `limits.replacedMs` ago. */
  tidy(nowMs: number): readonly KeeperWrite[] {
    this.#changes = [];
    for (const store of [...this.#stores.values()]) {
      if (store.usedMs + this.#limits.unusedMs < nowMs) this.#remove(store);
      for (const chain of store.chains.values()) {
        if (chain.wholeMs + this.#limits.replacedMs >= nowMs) continue;
        for (const number of [...chain.items.keys()]) if (number < chain.whole) this.#drop(store, chain, number);
      }
    }
    this.#changed.clear();
    return this.#changes;
  }

  #remove(store: KeeperStore): void {
    for (const chain of [...store.chains.values()]) this.#end(store, chain);
    this.#stores.delete(store.id);
    this.#resize(store, -OVERHEAD_BYTES);
    this.#changes.push({ key: `shelf/${store.id}`, value: undefined });
  }

  #write(store: KeeperStore, chain: Chain, put: Put, tip: string, nowMs: number): void {
    const { item, summary, whole } = put;
    const path = `${store.id}/${chain.name}`;
    Object.assign(chain, advanced(chain, put, tip, nowMs));
    if (item.length > 0) {
      this.#addItem(store, chain, chain.last, item.length);
      this.#changes.push({ key: `item/${path}/${chain.last}`, value: item });
    }
    if (summary.length > 0) {
      this.#summarize(store, chain, summary.length);
      this.#changes.push({ key: `summary/${path}`, value: summary });
    }
    if (whole > 0) {
      chain.neededBytes = 0;
      for (const [number, bytes] of chain.items) if (number >= chain.whole) chain.neededBytes += bytes;
    }
    this.#changes.push(savedChain(store, chain));
    this.#changed.set(chain, store);
  }

  /** A writer takes an answer for a confirmation, and may then have no other copy. So nothing makes way. */
  #hasRoom(store: KeeperStore | undefined, { chain: name, item, summary }: Put): boolean {
    const chain = store?.chains.get(name);
    const records = [store === undefined, chain === undefined, item.length > 0].filter(Boolean).length;
    const summaryGrowth = summary.length > 0 ? summary.length - (chain?.summaryBytes ?? 0) : 0;
    const growth = records * OVERHEAD_BYTES + item.length + summaryGrowth;
    const isMinor = [...(store?.chains.values() ?? [])].some(({ itemBytes }) => itemBytes > (chain?.itemBytes ?? 0));
    const share = name === FILE_CHAIN ? FILE_SHARE : isMinor ? 1 + RESERVE_SHARE : 1;
    const maxStores = Math.ceil(Math.min(share, 1) * this.#limits.maxStores);
    const hasStore = store !== undefined || this.#stores.size < maxStores;
    return hasStore && (growth <= 0 || this.#bytes + growth <= share * this.#limits.maxBytes);
  }

  #sharesOfPeople(): ReadonlyMap<string, number> {
    const shares = new Map<string, number>();
    for (const [device, bytes] of this.#shares) {
      const person = this.#personOf(device);
      shares.set(person, (shares.get(person) ?? 0) + bytes);
    }
    return shares;
  }

  #takeUpdates(): KeeperOutcome['updates'] {
    const stores = new Set(this.#changed.values());
    const updates = [...stores].map((store) => {
      const chains = [...this.#changed].flatMap(([chain, { id }]) => (id === store.id ? [chain] : []));
      return { storeId: store.id, state: { isClosed: store.isClosed, chains: statesOf(chains) } };
    });
    this.#changed.clear();
    return updates;
  }

  /** Charges a store to another friend, because its owner is no friend any more. */
  #give(store: KeeperStore, by: string): void {
    const bytes = [...store.chains.values()].reduce((sum, chain) => sum + this.#bytesOf(chain), OVERHEAD_BYTES);
    this.#resize(store, -bytes);
    store.by = by;
    this.#resize(store, bytes);
    this.#changes.push(saved(store));
  }

  #add(id: string, [by, usedMs, isClosed]: SavedKeeperStore): KeeperStore {
    const store: KeeperStore = { id, by, usedMs, isClosed, chains: new Map() };
    this.#stores.set(id, store);
    this.#resize(store, OVERHEAD_BYTES);
    return store;
  }

  #begin(store: KeeperStore, name: string, position: ChainPosition): Chain {
    const chain: Chain = { name, ...position, summaryBytes: 0, items: new Map(), itemBytes: 0, neededBytes: 0 };
    store.chains.set(name, chain);
    this.#resize(store, OVERHEAD_BYTES);
    return chain;
  }

  #end(store: KeeperStore, chain: Chain): void {
    for (const number of [...chain.items.keys()]) this.#drop(store, chain, number);
    store.chains.delete(chain.name);
    this.#resize(store, -OVERHEAD_BYTES - chain.summaryBytes);
    const path = `${store.id}/${chain.name}`;
    this.#changes.push({ key: `chain/${path}`, value: undefined }, { key: `summary/${path}`, value: undefined });
    // Subscribers see the deleted chain as an empty one.
    Object.assign(chain, { last: 0, tip: '', mark: '' });
    this.#changed.set(chain, store);
  }

  #addItem(store: KeeperStore, chain: Chain, number: number, bytes: number): void {
    chain.items.set(number, bytes);
    chain.itemBytes += bytes;
    if (number >= chain.whole) chain.neededBytes += bytes;
    this.#resize(store, OVERHEAD_BYTES + bytes);
  }

  #drop(store: KeeperStore, chain: Chain, number: number): void {
    const bytes = chain.items.get(number)!;
    chain.items.delete(number);
    chain.itemBytes -= bytes;
    if (number >= chain.whole) chain.neededBytes -= bytes;
    this.#resize(store, -OVERHEAD_BYTES - bytes);
    this.#changes.push({ key: `item/${store.id}/${chain.name}/${number}`, value: undefined });
    this.#changed.set(chain, store);
  }

  #summarize(store: KeeperStore, chain: Chain, bytes: number): void {
    this.#resize(store, bytes - chain.summaryBytes);
    chain.summaryBytes = bytes;
  }

  #bytesOf({ itemBytes, summaryBytes, items }: Chain): number {
    return itemBytes + summaryBytes + OVERHEAD_BYTES * (items.size + 1);
  }

  #resize({ by }: KeeperStore, bytes: number): void {
    this.#bytes += bytes;
    const share = (this.#shares.get(by) ?? 0) + bytes;
    if (share > 0) this.#shares.set(by, share);
    else this.#shares.delete(by);
  }
}

function saved({ id, by, usedMs, isClosed }: KeeperStore): KeeperWrite {
  const value: SavedKeeperStore = [by, usedMs, isClosed];
  return { key: `shelf/${id}`, value };
}

function savedChain({ id }: KeeperStore, { name, last, tip, mark, whole, wholeMs, by }: Chain): KeeperWrite {
  const value: SavedChain = [last, tip, mark, whole, wholeMs, by];
  return { key: `chain/${id}/${name}`, value };
}

export function positionIn([last, tip, mark, whole, wholeMs, by]: SavedChain): ChainPosition {
  return { by, last, tip, mark, whole, wholeMs };
}

function statesOf(chains: Iterable<Chain>): KeeperStoreState['chains'] {
  return Object.fromEntries(
    [...chains].map((chain) => {
      const [first = chain.last + 1] = chain.items.keys();
      return [chain.name, stateOfChain(chain, first, chain.neededBytes)];
    }),
  );
}
