/**
 * The keeper: a store-and-forward agent that holds encrypted data for its friends' groups, and mailboxes for their
 * devices (docs/protocol/keepers.md). Every node runs it by default. Items are only on disk, with an index in RAM.
 */
import { fact, refuse, wait, type Agent, type Bowl, type Effect } from '../../../base/agent.ts';
import type { PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { MAILBOX_LIMITS, Mailboxes, type StoredMailboxItem } from './mailboxes.ts';
import {
  KeeperStores,
  type KeeperWrite,
  type KeeperOutcome,
  type KeeperRecord,
  type KeeperStoreLimits,
} from './keeper-stores.ts';
import { hashOfItem } from './item-hash.ts';
import { refusalOfReplacement } from './redaction-proof.ts';
import { requestIn, targetIn } from './requests.ts';
import { DAY_MS, MAX_CHAINS, REPLACED_MS } from './store-rules.ts';
import {
  CLOSE,
  DROP,
  HOLD,
  POST,
  PUT,
  RELEASE,
  REPLACE,
  SUPERSEDE,
  TOOK,
  UNUSED_STORE_MS,
  type KeeperUsage,
  type MailboxItem,
  type Post,
  type Put,
  type Replacement,
  type KeeperStoreState,
} from '../wire.ts';

/** The storage for data that a keeper holds for others, separate from the node's own data. */
export interface KeeperDisk {
  load(): Promise<readonly KeeperRecord[]>;
  /** @returns the value of each key, or `undefined` for a missing one */
  read(keys: readonly string[]): Promise<readonly unknown[]>;
  /** Writes atomically. @param isErasure also purges all deleted and overwritten values from the database's files */
  write(changes: readonly KeeperWrite[], isErasure: boolean): Promise<void>;
}

export interface KeeperPort {
  readonly disk: KeeperDisk;
  /** Whether this peer may create stores, and post to mailboxes. */
  isFriend(peer: PeerId): boolean;
  /** All devices of the person who owns the device `friend`. They share one quota. */
  devicesOf?(friend: PeerId): readonly PeerId[];
  /** Whether this peer may use the store. By default, any peer that knows its id may. */
  mayUse?(peer: PeerId, storeId: string): boolean;
  /** The name and the addresses that the keeper reveals to friends. */
  about?(friend: PeerId): Pick<KeeperStoreState, 'name' | 'addresses'>;
  readonly limits?: Partial<KeeperStoreLimits>;
}

export const KEEPER_STORE_LIMITS: KeeperStoreLimits = Object.freeze({
  maxBytes: 32 * 2 ** 20,
  maxStores: 1_000,
  maxChains: MAX_CHAINS,
  unusedMs: UNUSED_STORE_MS,
  replacedMs: REPLACED_MS,
});

export function keeperAgent(port: KeeperPort): Agent {
  let keeper = new Keeper(port);
  const start = (bowl: Bowl): Promise<readonly Effect[]> => (keeper = new Keeper(port)).begin(bowl);
  return {
    open:
      port.mayUse === undefined
        ? { pokes: [PUT, CLOSE, POST, TOOK, RELEASE, REPLACE], paths: ['/shelf', '/letters'] }
        : { pokes: [PUT], paths: ['/shelf'] },
    onInit: start,
    onLoad: start,
    // A failed handler's writes are discarded, so reload the in-memory state, which it may have changed.
    onFail: (_error, bowl) => keeper.begin(bowl),
    onWake: (_wire, bowl) => keeper.tidy(bowl),
    onPeek: () => keeper.kept,
    onPoke: ({ mark, data }, bowl) => keeper.poked(mark, data, bowl),
    onWatch: (path, bowl) => keeper.watched(path, bowl),
    onLeave: (path) => keeper.left(path),
  };
}

class Keeper {
  readonly #port: KeeperPort;
  readonly #limits: KeeperStoreLimits;
  #stores: KeeperStores;
  #mailboxes = new Mailboxes(MAILBOX_LIMITS);
  /** The number of open subscriptions to each store, by path. A store that has one does not expire. */
  readonly #followed = new Map<string, number>();
  /** Devices that have collected an item. They may post a reply, although the only store that they know has expired. */
  readonly #readers = new Set<PeerId>();
  /** Items were deleted or replaced since the last purge, or may have been in an earlier run. */
  #hasRemains = false;

  constructor(port: KeeperPort) {
    this.#port = port;
    this.#limits = { ...KEEPER_STORE_LIMITS, ...port.limits };
    this.#stores = new KeeperStores(this.#limits);
  }

  get kept(): KeeperUsage {
    const { friends, count, bytes } = this.#stores;
    return { friends, shelves: count, bytes };
  }

  async begin(bowl: Bowl): Promise<readonly Effect[]> {
    const saved = await this.#port.disk.load();
    this.#stores = new KeeperStores(this.#limits, saved, (device) => {
      const [first = device] = [...(this.#port.devicesOf?.(device as PeerId) ?? [])].sort();
      return first;
    });
    const items = saved.flatMap(({ key, value }) => (key.startsWith('letter/') ? [value as StoredMailboxItem] : []));
    this.#mailboxes = new Mailboxes(MAILBOX_LIMITS, items);
    const effects = await this.tidy(bowl);
    // The files may hold remains of an earlier run. Set only after `tidy`, or every start would rewrite all stores.
    this.#hasRemains = saved.length > 0;
    return effects;
  }

  /** The daily cleanup. It also purges expired bytes, since no member can redact an item that is no longer served. */
  async tidy({ now }: Bowl): Promise<readonly Effect[]> {
    // A subscription can outlast the expiry time, so it counts as a use.
    const used = [...this.#followed.keys()].flatMap((path) => this.#stores.use(path.slice('/shelf/'.length), now));
    await this.#write([...used, ...this.#stores.tidy(now)], true);
    return [wait('/tidy', DAY_MS)];
  }

  async poked(mark: string, data: unknown, bowl: Bowl): Promise<Effect | readonly Effect[]> {
    if (mark === DROP) return this.#done({ changes: this.#stores.drop(String(data)), updates: [] });
    const request = requestIn(mark, data);
    if (typeof request === 'string') return refuse(request);
    switch (request.mark) {
      case PUT:
        return this.#put(request.data, bowl);
      case CLOSE:
        return this.#done(this.#stores.close(request.data));
      case HOLD:
      case SUPERSEDE:
        return refuse('forbidden');
      case RELEASE: {
        const changes = this.#stores.release(bowl.src, request.data);
        if (typeof changes === 'string') return refuse(changes);
        await this.#write(changes, true);
        return [];
      }
      case REPLACE:
        return this.#replace(request.data, bowl);
      case POST:
        return this.#post(request.data, bowl);
      case TOOK: {
        const taken = this.#mailboxes.take(bowl.src, request.data);
        if (taken.length > 0) keepNewest(this.#readers.add(bowl.src), MAILBOX_LIMITS.maxItems);
        await this.#write(taken);
        return [];
      }
    }
  }

  async watched(path: string, { src, now }: Bowl): Promise<Effect | readonly Effect[]> {
    const target = targetIn(path, src);
    if (typeof target === 'string') return refuse(target);
    if (target.kind === 'mailbox') return this.#mailboxes.for(src).map((item) => fact([], 'letter', received(item)));
    const { storeId } = target;
    if (!this.#mayUse(src, storeId)) return refuse('forbidden');
    if (target.kind === 'store') {
      await this.#write(this.#stores.use(storeId, now));
      this.#followed.set(path, (this.#followed.get(path) ?? 0) + 1);
      const about = this.#port.isFriend(src) ? this.#port.about?.(src) : undefined;
      return fact([], 'shelf', { ...this.#stores.state(storeId), ...about });
    }
    if (target.kind === 'items') return this.#itemsAfter(storeId, target.chain, target.after);
    const [summary = new Uint8Array(0)] = await this.#port.disk.read([`summary/${storeId}/${target.chain}`]);
    return fact([], 'summary', summary);
  }

  left(path: string): undefined {
    const count = this.#followed.get(path) ?? 0;
    if (count > 1) this.#followed.set(path, count - 1);
    else this.#followed.delete(path);
    return undefined;
  }

  async #put(given: Put, { src, now }: Bowl): Promise<Effect | readonly Effect[]> {
    if (!this.#mayUse(src, given.shelf)) return refuse('forbidden');
    const tip = hashOfItem(given.item);
    const isFriend = (peer: PeerId): boolean => this.#port.isFriend(peer);
    const outcome = this.#stores.put(src, this.#port.mayUse === undefined ? isFriend : undefined, given, tip, now);
    return typeof outcome === 'string' ? refuse(outcome) : this.#done(outcome);
  }

  async #replace(replacement: Replacement, { src }: Bowl): Promise<Effect | readonly Effect[]> {
    const { shelf: storeId, chain, number, item } = replacement;
    const key = `item/${storeId}/${chain}/${number}`;
    const [before] = await this.#port.disk.read([key]);
    const refusal = refusalOfReplacement(before, src, replacement);
    if (refusal !== undefined) return refuse(refusal);
    this.#hasRemains = true;
    await this.#write([{ key, value: item }], true);
    return [];
  }

  async #post({ to, bytes, shelf: storeId }: Post, { src, now }: Bowl): Promise<Effect | readonly Effect[]> {
    if (!this.#port.isFriend(src) && !this.#stores.has(storeId) && !this.#readers.has(src)) return refuse('forbidden');
    const { item, changes } = this.#mailboxes.post(src, to, bytes, now);
    await this.#write(changes);
    return fact([`/letters/${to}`], 'letter', received(item));
  }

  async #itemsAfter(storeId: string, chain: string, number: number): Promise<readonly Effect[]> {
    const found = this.#stores.after(storeId, chain, number);
    const items = await this.#port.disk.read(found.map((each) => `item/${storeId}/${chain}/${each}`));
    return [
      ...items.flatMap((item) => (item === undefined ? [] : fact([], 'item', item))),
      fact([], 'end', found.at(-1) ?? number),
    ];
  }

  async #done({ changes, updates: news }: KeeperOutcome): Promise<readonly Effect[]> {
    await this.#write(changes);
    return news.map(({ storeId, state }) => fact([`/shelf/${storeId}`], 'shelf', state));
  }

  #mayUse(peer: PeerId, storeId: string): boolean {
    return this.#port.mayUse?.(peer, storeId) ?? true;
  }

  /** @param purges whether to purge the remains of deleted items from the database's files, if there are any */
  async #write(changes: readonly KeeperWrite[], purges = false): Promise<void> {
    this.#hasRemains ||= changes.some(({ key, value }) => value === undefined && key.startsWith('item/'));
    const isErasure = purges && this.#hasRemains;
    if (changes.length > 0 || isErasure) await this.#port.disk.write(changes, isErasure);
    if (isErasure) this.#hasRemains = false;
  }
}

function received({ number, by, bytes }: StoredMailboxItem): MailboxItem {
  return { number, by, bytes };
}
