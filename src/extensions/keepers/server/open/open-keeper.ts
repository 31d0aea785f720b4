/**
 * The keeper for anybody (docs/protocol/keepers.md). Any number of instances may share its database. It is no agent,
 * which would await each round trip in turn: requests run concurrently, but in order for each peer and each head. The
 * caller bounds their number.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { KeyedMutex } from '../../../../base/util/keyed-mutex.ts';
import type { Subscriber } from '../../../../runtime/host/subscriptions/incoming-subscriptions.ts';
import type { OutgoingFact } from '../../../../runtime/host/subscriptions/outgoing-fact.ts';
import type { KeeperDatabase } from '../../../../store/keeper/keeper-database.ts';
import {
  outboxRequestIn,
  outboxTargetIn,
  pushRequestIn,
  requestDataIn,
  requestIn,
  targetIn,
  type WatchTarget,
} from '../requests.ts';
import { DAY_MS } from '../store-rules.ts';
import type { KeeperStoreState, KeeperUsage } from '../../wire.ts';
import { PUSH_KEY, PUSH_REGISTER, PUSH_RING } from '../../push-wire.ts';
import { Availability, type AvailabilityPort } from './availability.ts';
import { used } from './changes.ts';
import { cleanUp } from './cleanup.ts';
import { factOf, itemsAfter, newsIn, stateSince } from './facts.ts';
import { UNRATIONED_SHARE } from './headroom.ts';
import { Heads, type Decide } from './heads.ts';
import type { OpenKeeperOptions } from './options.ts';
import { forget, ownersIn, type Forgotten, type Owner } from './owners.ts';
import type { PushSender } from './push/push-sender.ts';
import { Pushes, type PushGauges } from './push/pushes.ts';
import { Registrations } from './push/registrations.ts';
import { asStore, isStorePath, storePath, summaryKey, type Head } from './records.ts';
import { MAX_WAITING, Writes, type WritesPort } from './writes.ts';

export interface OpenKeeperPort extends WritesPort, AvailabilityPort {
  readonly pushSender?: PushSender | undefined;
  /** The name and the addresses that the keeper reveals to this peer. */
  about(peer: PeerId): Pick<KeeperStoreState, 'name' | 'addresses'>;
}

export interface KeeperGauges {
  /** These six cover all instances. `bytes` and `stores` include outboxes and their bodies. */
  readonly bytes: number;
  readonly stores: number;
  readonly boxes: number;
  readonly outboxes: number;
  readonly outboxBytes: number;
  readonly registrations: number;
  readonly maxBytes: number;
  /** Above this, each address range may add one quota a day. */
  readonly rationedFromBytes: number;
  /** The highest use of a quota that an upload at this instance has found today. */
  readonly fullestQuotaBytes: number;
  readonly quotaBytes: number;
  /** The same for the boxes of one mailbox. */
  readonly fullestMailbox: number;
  readonly maxMailbox: number;
  /** The stores and mailboxes that this instance's users follow. */
  readonly followed: number;
  /** The attempts that the database has failed since the start. */
  readonly failures: number;
  /** Set if the keeper sends pushes. */
  readonly push: PushGauges | undefined;
}

type Answer = (refused?: string) => void;

/** How long a poke waits for the database (our choice: long enough for its restart, and within a client's patience). */
export const POKE_WAIT_MS = 20_000;
/** How soon a cleanup that is due or was interrupted goes on (our choice). */
const UPKEEP_MS: number = 60 * 60 * 1000;

export class OpenKeeper {
  readonly #sizes: Required<OpenKeeperOptions>;
  readonly #port: OpenKeeperPort;
  readonly #heads: Heads;
  readonly #writes: Writes;
  readonly #pushes: Pushes;
  readonly #availability: Availability;
  readonly #peers = new KeyedMutex();
  readonly #closed = new AbortController();
  #renewedMs: number;

  constructor(database: KeeperDatabase, sizes: Required<OpenKeeperOptions>, port: OpenKeeperPort) {
    this.#sizes = sizes;
    this.#port = port;
    this.#heads = new Heads(database);
    this.#writes = new Writes(this.#heads, sizes, port);
    this.#availability = new Availability(this.#heads, port);
    this.#pushes = new Pushes(port.pushSender, {
      clock: port.clock,
      registrations: new Registrations(this.#heads),
      isShared: database.onHint !== undefined,
      closed: this.#closed.signal,
      fits: (src, bytes) => this.#writes.fits(src, bytes),
      refused: (src, reason) => port.refused(src, reason),
      failed: (error) => this.#availability.failed(error),
    });
    this.#renewedMs = port.clock.now();
  }

  /** Reads only the totals. A cleanup that is due runs beside the requests. */
  async start(): Promise<void> {
    await this.#availability.start();
    this.#pushes.start();
    void this.#keepUp();
  }

  /** Waits for nothing: a request in progress is committed or not, and its sender asks again. */
  close(): void {
    this.#closed.abort();
    this.#pushes.close();
    this.#availability.close();
  }

  get isReady(): boolean {
    return this.#availability.isReady;
  }

  get gauges(): KeeperGauges {
    const { maxBytes, quotaBytes } = this.#sizes;
    return {
      ...this.#heads.totals,
      ...this.#writes.peaks,
      maxBytes,
      rationedFromBytes: Math.floor(UNRATIONED_SHARE * maxBytes),
      quotaBytes,
      maxMailbox: MAX_WAITING,
      followed: this.#heads.followed.length,
      failures: this.#availability.failures,
      push: this.#pushes.gauges,
    };
  }

  /** Reads one record for each owner. */
  async usage(): Promise<KeeperUsage> {
    const { count } = await ownersIn(this.#heads.database);
    const { stores, bytes } = this.#heads.totals;
    return { friends: count, shelves: stores, bytes, isForAnybody: true };
  }

  async largestOwners(): Promise<readonly Owner[]> {
    return (await ownersIn(this.#heads.database)).largest;
  }

  forget(device: PeerId): Promise<Forgotten> {
    return forget(this.#heads, device);
  }

  poked(_topic: string | undefined, src: PeerId, mark: string, payload: Uint8Array, answer: Answer): void {
    const data = requestDataIn(payload);
    const request = outboxRequestIn(mark, data) ?? pushRequestIn(mark, data) ?? requestIn(mark, data);
    if (typeof request === 'string') return answer(request);
    const { clock } = this.#port;
    const sinceMs = clock.now();
    const isWanted = (): boolean => Math.abs(clock.now() - sinceMs) < POKE_WAIT_MS;
    const run = (): Promise<string | undefined> =>
      request.mark === PUSH_REGISTER || request.mark === PUSH_RING
        ? this.#pushes.run(src, request)
        : this.#writes.run(src, request);
    void this.#peers.run(src, () => this.#availability.persist(run, isWanted)).then(answer);
  }

  watched(_topic: string | undefined, subscriber: Subscriber, answer: Answer): void {
    const target = outboxTargetIn(subscriber.path, subscriber.peer) ?? targetIn(subscriber.path, subscriber.peer);
    if (typeof target === 'string') return answer(target);
    const acceptFollower = (): void => {
      answer();
      if (this.#port.pushSender !== undefined) subscriber.give(factOf(PUSH_KEY, this.#port.pushSender.key));
    };
    const serve = (): Promise<string | undefined> =>
      target.kind === 'outboxes'
        ? this.#heads.outboxes.subscribe(subscriber, acceptFollower)
        : this.#serve(subscriber, target, answer);
    // A client takes a refusal as final. So it waits while the database is away, and hears nothing of a stop.
    void this.#peers.run(subscriber.peer, async () => {
      const refusal = await this.#availability.persist(serve, () => !subscriber.ended);
      if (refusal !== undefined && !this.#closed.signal.aborted) answer(refusal);
    });
  }

  /** Does what is due of the daily work, after any earlier call. */
  tidy(): Promise<void> {
    return this.#peers.run('', () => this.#tidy());
  }

  async #tidy(): Promise<void> {
    const nowMs = this.#port.clock.now();
    if (Math.abs(nowMs - this.#renewedMs) >= DAY_MS) {
      // A subscription can outlast the expiry time, so it counts as a use.
      for (const path of this.#heads.followed.filter(isStorePath)) await this.#use(path);
      this.#writes.renew();
      this.#renewedMs = nowMs;
    }
    await cleanUp(this.#heads, this.#sizes.days * DAY_MS, nowMs, this.#closed.signal);
  }

  async #keepUp(): Promise<void> {
    do await this.tidy().catch((error: unknown) => this.#availability.failed(error));
    while (await this.#availability.pause(UPKEEP_MS));
  }

  #use(path: string): Promise<unknown> {
    return this.#heads.update(path, (head) => used(asStore(head), this.#port.clock.now()));
  }

  async #serve(subscriber: Subscriber, target: WatchTarget, accept: () => void): Promise<undefined> {
    const path = target.kind === 'mailbox' ? subscriber.path : storePath(target.storeId);
    let recordedUse: Promise<unknown> | undefined;
    const give: Decide = async (head, summary = new Uint8Array(0)) => {
      const facts =
        target.kind === 'summary' ? [factOf('summary', summary)] : await this.#firstFacts(subscriber, target, head);
      accept();
      for (const fact of facts) subscriber.give(fact);
      if (target.kind === 'mailbox' || target.kind === 'store') this.#heads.follow(subscriber, head);
      // In a commit of its own, so that a full disk still serves readers.
      if (target.kind === 'store' && used(asStore(head), this.#port.clock.now()) !== undefined)
        recordedUse = this.#use(path).catch((error: unknown) => this.#availability.failed(error));
      return undefined;
    };
    await this.#heads.update(path, give, target.kind === 'summary' ? summaryKey(path, target.chain) : undefined);
    await recordedUse;
  }

  async #firstFacts(
    { path, peer }: Subscriber,
    target: WatchTarget,
    head: Head | undefined,
  ): Promise<readonly OutgoingFact[]> {
    const { database } = this.#heads;
    if (target.kind === 'mailbox') return newsIn(database, path, undefined, head);
    if (target.kind === 'items') return itemsAfter(database, storePath(target.storeId), asStore(head), target);
    return [factOf('shelf', { ...stateSince(undefined, asStore(head)), ...this.#port.about(peer) })];
  }
}
