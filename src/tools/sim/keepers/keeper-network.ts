/**
 * Runs the real keeper clients and keeper stores of one group on a virtual clock. The caller decides which nodes are
 * online, and supplies the encryption. Sans-I/O.
 */
import { assert } from '../../../base/errors.ts';
import { KeeperSync } from '../../../extensions/groups/keepers/client/keeper-sync.ts';
import type { ChainCursor, KeeperStoreKeys } from '../../../extensions/groups/keepers/client/remote-store-state.ts';
import type { Replica } from '../../../extensions/groups/sync/anti-entropy.ts';
import type { PeerId } from '../../../base/ids.ts';
import {
  KeeperStores,
  type KeeperWrite,
  type KeeperStoreLimits,
} from '../../../extensions/keepers/server/keeper-stores.ts';
import type { Put, KeeperStoreState } from '../../../extensions/keepers/wire.ts';

/** The encryption, hashing and serialisation that keeper clients use. */
export interface KeeperCodec {
  storeAt(keeper: PeerId): KeeperStoreKeys;
  hashOf(item: Uint8Array): string;
  encode(value: unknown): Uint8Array;
  decode(bytes: Uint8Array): unknown;
}

/** A keeper as its clients see it. Tests substitute a Byzantine one. */
export interface KeeperEndpoint {
  readonly id: PeerId;
  state(storeId: string): KeeperStoreState;
  summary(storeId: string, chain: string): Uint8Array;
  /** @returns a chain's items with sequence numbers above `after`, and the sequence number of the last one */
  items(storeId: string, chain: string, after: number): readonly [items: readonly Uint8Array[], last: number];
  /** @returns the reason if the keeper refuses the item */
  put(src: PeerId, put: Put): string | undefined;
  close(storeId: string): void;
  /** Lets a Byzantine keeper replace a state notification with any list of states. */
  twisted?(state: KeeperStoreState): readonly KeeperStoreState[];
}

/** The interval of a keeper client's tick, as in a real node. */
export const TICK_MS = 5_000;
/** The most events at one virtual instant, far above any correct run. Reaching this bound means a livelock. */
const MAX_STEPS = 10_000;
const MONTH_MS: number = 30 * 24 * 60 * 60 * 1000;
const LIMITS: KeeperStoreLimits = {
  maxBytes: 32 * 2 ** 20,
  maxStores: 1_000,
  maxChains: 512,
  unusedMs: MONTH_MS,
  replacedMs: MONTH_MS / 30,
};

export class KeeperNetwork {
  nowMs = 1_800_000_000_000;
  readonly codec: KeeperCodec;
  readonly members: SimulatedClient[] = [];
  readonly keepers: { readonly end: KeeperEndpoint; isOnline: boolean }[] = [];
  readonly #queue: (() => void)[] = [];

  constructor(codec: KeeperCodec) {
    this.codec = codec;
  }

  addKeeper(end: KeeperEndpoint, isOnline: boolean = false): void {
    this.keepers.push({ end, isOnline });
    for (const member of this.members) member.use(this.keepers.map(({ end: { id } }) => id));
  }

  setKeeperOnline(id: PeerId, isOnline: boolean = true): void {
    const keeper = this.keepers.find(({ end }) => end.id === id)!;
    if (keeper.isOnline === isOnline) return;
    keeper.isOnline = isOnline;
    for (const member of this.members) if (member.isOnline) member.setLink(keeper.end, isOnline);
    this.settle();
  }

  come(...members: readonly SimulatedClient[]): void {
    for (const member of members) {
      if (member.isOnline) continue;
      member.isOnline = true;
      for (const { end, isOnline } of this.keepers) if (isOnline) member.setLink(end, true);
    }
    this.settle();
  }

  go(...members: readonly SimulatedClient[]): void {
    for (const member of members) {
      for (const { end, isOnline } of this.keepers) if (isOnline && member.isOnline) member.setLink(end, false);
      member.isOnline = false;
    }
    this.settle();
  }

  /** Advances time by a number of ticks. */
  run(ticks: number, tickMs: number = TICK_MS): void {
    for (let i = 0; i < ticks; i += 1) {
      this.nowMs += tickMs;
      for (const member of this.members) {
        if (!member.isOnline) continue;
        member.keeperSync.tick(this.nowMs);
        // Each member's tick settles before the next one's, since real members do not tick simultaneously.
        this.settle();
      }
    }
  }

  /** Queues an event behind all pending ones. */
  later(run: () => void): void {
    this.#queue.push(run);
  }

  /** Queues a reply before the notifications that its request causes, as a node does. @param run returns the reply */
  answerFirst(run: () => () => void): void {
    const { length } = this.#queue;
    const answer = run();
    this.#queue.splice(length, 0, answer);
  }

  /** Runs queued events until none is left. @param steps the most events to run */
  settle(steps: number = MAX_STEPS): void {
    for (let i = 0; i < steps && this.#queue.length > 0; i += 1) this.#queue.shift()!();
    assert(steps < MAX_STEPS || this.#queue.length === 0, 'members and keepers come to rest');
  }

  /** Sends the state of one of a keeper's stores to all members who subscribe to that store. */
  publish(keeper: KeeperEndpoint, storeId: string, state: KeeperStoreState): void {
    for (const member of this.members) {
      if (!member.follows(keeper.id, storeId)) continue;
      for (const each of keeper.twisted?.(state) ?? [state]) this.later(() => member.onState(storeId, each));
    }
  }
}

/** A group member reduced to its keeper client. The caller supplies its replicas. */
export class SimulatedClient {
  readonly id: PeerId;
  readonly #network: KeeperNetwork;
  readonly #replicas: ReadonlyMap<string, Replica>;
  /** The member's cursor in each chain. It stands for the disk, so it survives `restart`. */
  readonly #progress = new Map<string, ChainCursor | undefined>();
  /** The keeper of each store that this member subscribes to. */
  readonly #followed = new Map<string, PeerId>();
  /** A token for the current link to each keeper. Replies from an earlier link are dropped. */
  readonly #links = new Map<PeerId, object>();
  keeperSync!: KeeperSync;
  isOnline = false;
  readonly traffic = { sentBytes: 0, receivedBytes: 0 };
  /** The misbehaviour of keepers that this member has reported. */
  readonly accused: string[] = [];

  constructor(network: KeeperNetwork, id: PeerId, replicas: Readonly<Record<string, Replica>>) {
    this.id = id;
    this.#network = network;
    this.#replicas = new Map(Object.entries(replicas));
    network.members.push(this);
    this.restart();
  }

  /** Restarts the client from its persisted cursors. Call it while the member is offline. */
  restart(): void {
    this.#links.clear();
    this.#followed.clear();
    this.keeperSync = this.#start();
    for (const [name, replica] of this.#replicas) this.keeperSync.add(name, replica);
    this.use(this.#network.keepers.map(({ end }) => end.id));
  }

  use(keepers: readonly PeerId[]): void {
    this.keeperSync.use(keepers, this.#network.nowMs);
  }

  /** Uploads a replica's changes to the keepers without waiting for a tick, as after the user has sent a message. */
  hurry(name: string): void {
    this.keeperSync.hurry(this.#network.nowMs, name);
    if (this.isOnline) this.#network.settle();
  }

  follows(keeper: PeerId, storeId: string): boolean {
    return this.isOnline && this.#followed.get(storeId) === keeper;
  }

  onState(storeId: string, state: KeeperStoreState): void {
    this.traffic.receivedBytes += 12 + 90 * Object.keys(state.chains).length;
    if (this.isOnline) this.keeperSync.receivedState(storeId, state, this.#network.nowMs);
  }

  /** Brings the link to a keeper up or down. */
  setLink(end: KeeperEndpoint, isUp: boolean): void {
    this.#links.delete(end.id);
    if (isUp) this.#links.set(end.id, {});
    for (const [storeId, keeper] of this.#followed) {
      if (keeper !== end.id) continue;
      if (isUp) this.#follow(end, storeId);
      else this.keeperSync.lost(storeId);
    }
  }

  #follow(end: KeeperEndpoint, storeId: string): void {
    this.#answer(end.id, () => {
      this.keeperSync.linked(storeId);
      const state = end.state(storeId);
      for (const each of end.twisted?.(state) ?? [state]) this.#answer(end.id, () => this.onState(storeId, each));
    });
  }

  /** Queues a request to a keeper or a reply from it. The event is dropped if the link to that keeper is lost first. */
  #answer(keeper: PeerId, run: () => void): void {
    this.#network.later(this.#answered(keeper, run));
  }

  #answered(keeper: PeerId, run: () => void): () => void {
    const link = this.#links.get(keeper);
    return () => {
      if (link !== undefined && link === this.#links.get(keeper)) run();
    };
  }

  #start(): KeeperSync {
    const { codec } = this.#network;
    const { traffic } = this;
    const endOf = (keeper: PeerId): KeeperEndpoint | undefined =>
      this.#network.keepers.find(({ end, isOnline }) => isOnline && end.id === keeper)?.end;
    const at = (keeper: PeerId, run: (end: KeeperEndpoint) => void): void =>
      this.#answer(keeper, () => {
        const end = endOf(keeper);
        if (end !== undefined) run(end);
      });
    const now = (): number => this.#network.nowMs;
    return new KeeperSync(
      {
        ...codec,
        our: this.id,
        isGroupMember: () => false,
        mayBegin: () => true,
        wants: () => true,
        follow: (keeper, storeId) => {
          this.#followed.set(storeId, keeper);
          const end = this.isOnline ? endOf(keeper) : undefined;
          if (end !== undefined) this.#follow(end, storeId);
        },
        unfollow: (_keeper, storeId) => void this.#followed.delete(storeId),
        close: (keeper, storeId) => at(keeper, (end) => end.close(storeId)),
        ask: (keeper, storeId, chain) =>
          at(keeper, (end) => {
            const sealed = end.summary(storeId, chain);
            traffic.receivedBytes += sealed.length;
            this.keeperSync.summarized(storeId, chain, sealed, now());
          }),
        read: (keeper, storeId, chain, after) =>
          at(keeper, (end) => {
            const [items, last] = end.items(storeId, chain, after);
            for (const item of items) traffic.receivedBytes += item.length;
            for (const item of items) this.keeperSync.item(storeId, chain, item, now());
            this.keeperSync.ended(storeId, chain, last, now());
          }),
        put: (keeper, put) =>
          at(keeper, (end) => {
            traffic.sentBytes += 160 + put.item.length + put.summary.length;
            this.#network.answerFirst(() => {
              const refused = end.put(this.id, put);
              return this.#answered(keeper, () => this.keeperSync.answered(put.shelf, put.chain, refused, now()));
            });
          }),
        remember: (key, progress) => void this.#progress.set(key, progress),
        forget: (key) => void this.#progress.delete(key),
        merged: () => undefined,
        accuse: (_keeper, what) => void this.accused.push(what),
      },
      this.#replicas.has('roll') ? ['roll'] : [],
      new Map(this.#progress),
    );
  }
}

/** A keeper that runs the real server core, with a map as its disk. */
export class HonestKeeper implements KeeperEndpoint {
  readonly id: PeerId;
  readonly #network: KeeperNetwork;
  readonly #limits: KeeperStoreLimits;
  readonly disk: Map<string, unknown> = new Map();
  #stores: KeeperStores;

  constructor(network: KeeperNetwork, id: PeerId, limits: Partial<KeeperStoreLimits> = {}) {
    this.id = id;
    this.#network = network;
    this.#limits = { ...LIMITS, ...limits };
    this.#stores = new KeeperStores(this.#limits);
  }

  get bytes(): number {
    return this.#stores.bytes;
  }

  /** Restarts the keeper from its disk. */
  restart(): void {
    const sizeOf = (value: unknown): number => (value instanceof Uint8Array ? value.length : 0);
    this.#stores = new KeeperStores(
      this.#limits,
      [...this.disk].map(([key, value]) => ({ key, value, bytes: sizeOf(value) })),
    );
  }

  /** Deletes the keeper's expired stores and superseded items, as a real keeper does daily. */
  tidy(): void {
    this.#write(this.#stores.tidy(this.#network.nowMs));
  }

  state(storeId: string): KeeperStoreState {
    this.#write(this.#stores.use(storeId, this.#network.nowMs));
    return this.#stores.state(storeId);
  }

  summary(storeId: string, chain: string): Uint8Array {
    return (this.disk.get(`summary/${storeId}/${chain}`) as Uint8Array | undefined) ?? new Uint8Array(0);
  }

  items(storeId: string, chain: string, after: number): readonly [readonly Uint8Array[], number] {
    const numbers = this.#stores.after(storeId, chain, after);
    return [
      numbers.map((each) => this.disk.get(`item/${storeId}/${chain}/${each}`) as Uint8Array),
      numbers.at(-1) ?? after,
    ];
  }

  put(src: PeerId, put: Put): string | undefined {
    const tip = put.item.length === 0 ? '' : this.#network.codec.hashOf(put.item);
    const outcome = this.#stores.put(src, () => true, put, tip, this.#network.nowMs);
    if (typeof outcome === 'string') return outcome;
    this.#write(outcome.changes);
    this.#publish(outcome.updates);
    return undefined;
  }

  close(storeId: string): void {
    const { changes, updates } = this.#stores.close(storeId);
    this.#write(changes);
    this.#publish(updates);
  }

  #publish(updates: readonly { readonly storeId: string; readonly state: KeeperStoreState }[]): void {
    const end = this.#network.keepers.find(({ end: { id } }) => id === this.id)?.end ?? this;
    for (const { storeId, state } of updates) this.#network.publish(end, storeId, state);
  }

  #write(changes: readonly KeeperWrite[]): void {
    for (const { key, value } of changes) {
      if (value === undefined) this.disk.delete(key);
      else this.disk.set(key, value);
    }
  }
}
