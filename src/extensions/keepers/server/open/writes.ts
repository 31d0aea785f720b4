/**
 * Runs the pokes of a keeper for anybody within its limits. It refuses what does not fit, and evicts only a device's
 * own stale files, closed stores and boxes, so no stranger can push out the data of others.
 */
import type { Clock } from '../../../../base/clock.ts';
import type { PeerId } from '../../../../base/ids.ts';
import { introducing, MAX_INTRODUCTIONS, ownedKindOf, type Introduction, type OutboxWrite } from '../../outbox-wire.ts';
import { countIn, only, pagesOf, under, type KeyRange } from '../../../../store/keeper/keeper-database.ts';
import { hashOfItem } from '../item-hash.ts';
import { MAILBOX_LIMITS, surplus } from '../mailboxes.ts';
import { refusalOfReplacement } from '../redaction-proof.ts';
import type { KeeperRequest, OutboxRequest } from '../requests.ts';
import { MAX_CHAINS, refusalOfPut } from '../store-rules.ts';
import { type Post, type Put, type Replacement } from '../../wire.ts';
import {
  closed,
  earlierParts,
  evicted,
  held,
  overflowed,
  posted,
  released,
  superseded,
  uploaded,
  withoutBoxes,
  type StoreChange,
  type Upload,
} from './changes.ts';
import { Headroom } from './headroom.ts';
import type { Decide, Decision, Heads } from './heads.ts';
import type { OpenKeeperOptions } from './options.ts';
import { introduced, refusalOfWrite, replacedKeys, written } from './outbox-changes.ts';
import {
  asMailbox,
  asStore,
  itemKey,
  lastPartOf,
  mailboxPath,
  OWNERS,
  senderIndex,
  sizeOf,
  storePath,
  sum,
  type StoreHead,
} from './records.ts';
import { fitsEasily, kindOfChain, NO_HOLDINGS, roomFor, type Demand, type Room, type Spare } from './evictions.ts';
import { heldBytesOf, holdingsOf } from './holdings.ts';

type Limit = 'quota-full' | 'store-full' | 'mailbox-full';

export interface WritesPort {
  readonly clock: Clock;
  rangeOf(peer: PeerId): string;
  /** Tells the operator which limit a peer has met. The peer only hears `full`. */
  refused(peer: PeerId, reason: Limit | 'unknown-push-service'): void;
}

/** A request that may take room. */
interface Growth extends Pick<Upload, 'src' | 'nowMs'> {
  readonly put: Pick<Put, 'shelf' | 'chain'>;
}

/** The most boxes in one mailbox, whose head lists them all. */
export const MAX_WAITING = 1_024;

export class Writes {
  /** The highest use that a request has found since {@link renew}. */
  peaks = { fullestQuotaBytes: 0, fullestMailbox: 0 };
  readonly #heads: Heads;
  readonly #sizes: Required<OpenKeeperOptions>;
  readonly #port: WritesPort;
  readonly #headroom: Headroom;

  constructor(heads: Heads, sizes: Required<OpenKeeperOptions>, port: WritesPort) {
    this.#heads = heads;
    this.#sizes = sizes;
    this.#port = port;
    this.#headroom = new Headroom(sizes.maxBytes, sizes.quotaBytes);
  }

  /** Call it once a day. */
  renew(): void {
    this.#headroom.renew();
    this.peaks = { fullestQuotaBytes: 0, fullestMailbox: 0 };
  }

  /** Whether the store has room for bytes that count against no quota. They count against the address's ration. */
  fits(src: PeerId, bytes: number, heldBytes = 0): boolean {
    return this.#headroom.take(this.#port.rangeOf(src), this.#heads.totals.bytes - heldBytes, bytes);
  }

  /** @returns the reason for a refusal, or `undefined` once the change is committed */
  run(src: PeerId, request: KeeperRequest | OutboxRequest): Promise<string | undefined> {
    if (bypassesOwner(request)) return Promise.resolve('not-yours');
    const { mark, data } = request;
    switch (mark) {
      case 'outbox-write':
        return this.#write(src, data);
      case 'outbox-follow':
        return this.#heads.outboxes.follow(src, data);
      case 'outbox-introduce':
        return this.#introduce(src, data);
      case 'outbox-took':
        return this.#deleteBoxes(introducing(src), data);
      case 'put':
        return this.#put(src, data);
      case 'close':
        return this.#heads.update(storePath(data), (head) => closed(asStore(head)));
      case 'hold':
        return this.#heads.update(storePath(data), (head) => held(asStore(head)));
      case 'supersede':
        return this.#heads.update(storePath(data.shelf), (head) => superseded(asStore(head), data.isWhole));
      case 'release':
        return this.#heads.update(storePath(data), (head) => released(storePath(data), asStore(head), src));
      case 'replace':
        return this.#replace(src, data);
      case 'post':
        return this.#post(src, data);
      case 'took':
        return this.#deleteBoxes(src, data);
    }
  }

  #put(src: PeerId, put: Put): Promise<string | undefined> {
    const upload: Upload = { src, put, tip: hashOfItem(put.item), nowMs: this.#port.clock.now() };
    return this.#withinQuota(upload, (store) => this.#changeFor(store, upload));
  }

  #write(src: PeerId, write: OutboxWrite): Promise<string | undefined> {
    const nowMs = this.#port.clock.now();
    return this.#withinQuota({ src, put: write, nowMs }, async (store) => {
      const refusal = refusalOfWrite(store, src, write);
      if (refusal !== undefined) return refusal;
      const keys = replacedKeys(store, write);
      const replaced = keys.length === 0 ? [] : await this.#heads.database.get(keys);
      return written(store, { src, write, replaced, nowMs });
    });
  }

  async #withinQuota(
    request: Growth,
    decide: (store: StoreHead | undefined) => Promise<Decision>,
    mayEvict = true,
  ): Promise<string | undefined> {
    const { src, put, nowMs } = request;
    let evictions: readonly Spare[] = [];
    let shortage: string | undefined;
    const refusal = await this.#heads.update(storePath(put.shelf), async (head) => {
      const store = asStore(head);
      const change = await decide(store);
      const after = typeof change === 'object' ? asStore(change.head) : undefined;
      if (typeof change !== 'object' || after === undefined) return change;
      const { evictions: needed, nearLimit } = await this.#roomFor(store, after, request);
      shortage = typeof needed === 'string' ? this.#refuse(src, needed) : undefined;
      if (typeof needed === 'string') return overflowed(store, put.chain, nearLimit);
      evictions = needed;
      return needed.length > 0 ? 'overloaded' : { ...change, head: { ...after, nearLimit } };
    });
    if (evictions.length === 0 || !mayEvict) return refusal ?? shortage;
    // Outside the update, or two uploads that evict each other's file would deadlock.
    for (const spare of evictions) await this.#evict(spare, nowMs);
    return this.#withinQuota(request, decide, false);
  }

  async #changeFor(store: StoreHead | undefined, upload: Upload): Promise<StoreChange | string> {
    const { isClosed = false, chains = {} } = store ?? {};
    const chain = chains[upload.put.chain];
    const hasRoomForChain = Object.keys(chains).length < MAX_CHAINS;
    const refusal = refusalOfPut({ isClosed, hasRoomForChain }, chain, upload.put);
    if (refusal !== undefined) return refusal;
    const parts = earlierParts(chain, upload);
    return uploaded(store, upload, parts === undefined ? 0 : await this.#bytesIn(parts));
  }

  async #bytesIn(range: KeyRange): Promise<number> {
    let bytes = 0;
    for await (const page of pagesOf(this.#heads.database, range)) bytes += sum(page.map(([, item]) => item.length));
    return bytes;
  }

  /** If nothing has to make way, this counts the upload against its address's ration. */
  async #roomFor(before: StoreHead | undefined, after: StoreHead, { src, put, nowMs }: Growth): Promise<Room> {
    const { database, totals } = this.#heads;
    const [counter] = await database.get([OWNERS + after.by]);
    const storeBytes = sizeOf(before);
    const bytes = sizeOf(after) - storeBytes;
    const chain = kindOfChain(after, put.chain);
    const demand: Demand = { bytes, storeBytes, ownerBytes: countIn(counter), totalBytes: totals.bytes, chain };
    const isEasy = fitsEasily(demand, this.#sizes);
    const holdings = isEasy ? NO_HOLDINGS : await holdingsOf(database, after.by, put.shelf, nowMs);
    const room = roomFor(demand, this.#sizes, holdings);
    this.peaks.fullestQuotaBytes = Math.max(this.peaks.fullestQuotaBytes, room.usedBytes);
    if (typeof room.evictions === 'string') return room;
    const left = totals.bytes - holdings.heldBytes - sum(room.evictions.map((spare) => spare.bytes));
    const fits = this.#headroom[room.evictions.length > 0 ? 'allows' : 'take'](this.#port.rangeOf(src), left, bytes);
    return fits ? room : { ...room, evictions: 'store-full' };
  }

  #evict({ key }: Spare, nowMs: number): Promise<unknown> {
    const path = storePath(lastPartOf(key));
    return this.#heads.update(path, (head) => {
      const store = asStore(head);
      // The repair of a damaged database may have deleted a head, and left its entry in the index.
      return store === undefined ? { head, clears: [only(key)] } : evicted(path, store, nowMs);
    });
  }

  #replace(src: PeerId, replacement: Replacement): Promise<string | undefined> {
    const { shelf, chain, number, item } = replacement;
    const key = itemKey(storePath(shelf), chain, number);
    const decide: Decide = (head, stored) =>
      refusalOfReplacement(stored, src, replacement) ?? { head, puts: [[key, item]], isErasure: true };
    return this.#heads.update(storePath(shelf), decide, key);
  }

  async #post(src: PeerId, { to, bytes }: Post): Promise<string | undefined> {
    const path = mailboxPath(to);
    const refusal = await this.#heads.update(path, async (head) => {
      const mailbox = asMailbox(head);
      this.peaks.fullestMailbox = Math.max(this.peaks.fullestMailbox, mailbox.boxes.length);
      if (mailbox.boxes.length >= MAX_WAITING) return this.#refuse(src, 'mailbox-full');
      const change = posted(path, mailbox, src, bytes, this.#port.clock.now());
      // A store can always be closed, so the key of its successor may exceed the size by a sixteenth.
      return (await this.#admitBox(src, sizeOf(change.head) - sizeOf(head), this.#sizes.maxBytes / 16)) ?? change;
    });
    if (refusal === undefined) await this.#boundBoxesOf(src);
    return refusal;
  }

  /** A full allowance refuses, since an evicted introduction would be posted again at each visit. */
  async #introduce(src: PeerId, { to, bytes }: Introduction): Promise<string | undefined> {
    const path = mailboxPath(introducing(to));
    const by = introducing(src) as PeerId;
    const waiting = await this.#heads.database.range(...under(senderIndex(by)));
    return this.#heads.update(path, async (head) => {
      const mailbox = asMailbox(head);
      const isNew = mailbox.boxes.every((box) => box.by !== by);
      this.peaks.fullestMailbox = Math.max(this.peaks.fullestMailbox, mailbox.boxes.length);
      if (isNew && mailbox.boxes.length >= MAX_WAITING) return this.#refuse(src, 'mailbox-full');
      if (isNew && waiting.length >= MAX_INTRODUCTIONS) return this.#refuse(src, 'quota-full');
      const change = introduced(path, mailbox, by, bytes, this.#port.clock.now());
      return (await this.#admitBox(src, sizeOf(change.head) - sizeOf(head))) ?? change;
    });
  }

  /** If an instance dies before this, the sender's next box makes up for it. */
  async #boundBoxesOf(by: PeerId): Promise<void> {
    const index = await this.#heads.database.range(...under(senderIndex(by)));
    const boxes = index.map(([key]) => ({ by, to: lastPartOf(key), number: Number(key.split('/').at(-2)) }));
    while (boxes.length > MAILBOX_LIMITS.maxWritten) {
      const box = surplus(boxes);
      boxes.splice(boxes.indexOf(box), 1);
      await this.#deleteBoxes(box.to, [box.number]);
    }
  }

  #deleteBoxes(to: string, numbers: readonly number[]): Promise<string | undefined> {
    const path = mailboxPath(to);
    return this.#heads.update(path, (head) =>
      withoutBoxes(path, asMailbox(head), ({ number }) => numbers.includes(number)),
    );
  }

  /** The sender's held stores do not count: they can go only once the boxes of their successor's key are here. */
  async #admitBox(src: PeerId, bytes: number, reserve = 0): Promise<'full' | undefined> {
    const fits =
      this.fits(src, bytes) || this.fits(src, bytes, reserve + (await heldBytesOf(this.#heads.database, src)));
    return fits ? undefined : this.#refuse(src, 'store-full');
  }

  #refuse(src: PeerId, limit: Limit): 'full' {
    this.#port.refused(src, limit);
    return 'full';
  }
}

/** The requests of groups may name any store. Of an outbox or a body they can only release the latter, as its owner. */
function bypassesOwner({ mark, data }: KeeperRequest | OutboxRequest): boolean {
  if (mark === 'outbox-write' || mark === 'release' || mark === 'post') return false;
  return ownedKindOf(typeof data === 'string' ? data : 'shelf' in data ? data.shelf : '') !== undefined;
}
