/**
 * Store-and-forward synchronisation of a group's replicas through keepers: friends outside the group, each with an
 * encrypted store for it. Members also act as keepers for each other, for shared data that their own app has not
 * opened. docs/protocol/keepers.md specifies the protocol, and calls a store a shelf. Sans-I/O.
 *
 * A store has one chain, a hash-linked log, for each replica. It works like a Git branch on a server that cannot read
 * it: a member reads the items that it has not read yet, merges them into its replica, and appends the data that the
 * chain lacks by compare-and-swap. If another member appended first, it reads again.
 *
 * With each chain, the keeper stores an encrypted summary of the chain's content, such as a version vector, and a keyed
 * hash of that summary, called `mark` in the code. A member whose own summary has the same hash need not read the
 * chain. If a member has read the whole chain and still lacks data that the stored summary lists, it replaces that
 * summary with its own. The next member then sees which data are missing, and appends them. So a chain heals after the
 * keeper has evicted items, lost its disk, or lied.
 *
 * After a key rotation the group gets a new store. Members first read the old one to its end, and upload to the new one
 * only the data that the old one lacks. If the app does not have a Yjs document open at that time, the document's chain
 * is read from the old store later, when the app opens it: see `pinned-chains.ts`. An upgrade of the group's protocol
 * version also gives the group a new store at each keeper: see `stores-before-upgrade.ts`. A keeper that joins the
 * group keeps only earlier stores: see `keepers-that-joined.ts`.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { ChainState, KeeperStoreState } from '../server/wire.ts';
import { readItem } from './chain-format.ts';
import { ChainCursors } from './chain-cursors.ts';
import { PUT_TIMEOUT_MS, putNextPart } from './chain-upload.ts';
import type { KeeperSyncPort } from './keeper-sync-port.ts';
import { joinedKeepers, mustFinish, unfinishedAt } from './earlier-stores/keepers-that-joined.ts';
import {
  archivesAt,
  mayHold,
  pinBeforeRotation,
  pinsOf,
  unpinFinished,
  verifiedItems,
} from './earlier-stores/pinned-chains.ts';
import { updateSponsor } from './earlier-stores/sponsor-stores.ts';
import { mayHoldUnopened, reportExhausted, saveKeyIfAtRisk } from './unread-documents.ts';
import { unwrap } from '../redaction/replaceable-item.ts';
import {
  awaitsMembership,
  backOff,
  beginChain,
  chainIn,
  chainOf,
  comesNext,
  deltaEndingWith,
  hasBegun,
  hasSomething,
  isBehind,
  isFinished,
  isPuttable,
  MAX_DELTA_BYTES,
  markDone,
  markIncomplete,
  markOf,
  mayLack,
  nextBackoffMs,
  partsIn,
  remoteStoreOf,
  snapshotFor,
  START,
  stateOf,
  summaryAfter,
  WELL_MS,
} from './remote-store-state.ts';
import type { RemoteChain, ChainJob, ChainCursor, RemoteStore } from './remote-store-state.ts';
import type { Replica } from '../../sync/anti-entropy.ts';
import { SHARED } from '../../sync/replica-names.ts';

/**
 * The most keepers at which this device stores one group (our choice). It uses several, because any one of them may be
 * offline for days.
 */
const MAX_KEEPERS = 4;
/**
 * Each key rotation starts a new store at a keeper, and this device still reads the earlier stores to their end. This
 * is the most earlier stores that it reads at one keeper (our choice). Usually there is only one.
 */
const MAX_OLD = 4;
/** The most bytes accepted for one read: twice the 1 MiB after which a correct keeper ends its answer. */
const MAX_READ_BYTES: number = 2 * 2 ** 20;
/** The timeout for a keeper's answer, and for the next part of another member's delta, in ms. */
const TIMEOUT_MS = 10_000;
/**
 * Two timeouts, in ticks (our choice). `MAX_IDLE` applies to a member-hosted store: if its host is silent for longer,
 * this device stops waiting for its data, and may consider itself caught up without them. `MAX_OLD_IDLE` applies after
 * a key rotation, while this device finishes reading a keeper's store for the old group key: if the keeper is silent
 * for longer, this device abandons that store, and goes on with the store for the new key.
 */
const MAX_IDLE = 2;
const MAX_OLD_IDLE = 24;
/**
 * The most chains in one of a keeper's stores for which this device remembers the state that the keeper reports, such
 * as the number and hash of the last item. It is twice the 512 chains that a correct keeper allows in a store.
 */
const MAX_STATES = 1_024;

const NOTHING = new Uint8Array(0);

/** A connected keeper's copy of the message log. */
export interface LogCopy {
  /** Its version vector, if this device knows it. */
  readonly summary: unknown;
  readonly isReading: boolean;
  readonly isRead: boolean;
}

export class KeeperSync {
  readonly #port: KeeperSyncPort;
  readonly #first: readonly string[];
  readonly #replicas = new Map<string, Replica>();
  #keepers: readonly PeerId[] = [];
  /** The members that hold an earlier store from their time as keepers, as of the last call of {@link use}. */
  #joined: readonly PeerId[] = [];
  /** The group's stores at keepers and members to which this device subscribes, by id. */
  readonly #stores = new Map<string, RemoteStore>();
  readonly #cursors: ChainCursors;
  /** Set it to have the keepers' status reported to the app after the current event, even if it has not changed. */
  isReportDue = false;

  /**
   * @param first the replicas of the membership log. They are read before all others, since a message is discarded if
   *   its author is not yet known as a member
   * @param cursors this device's saved read positions in the chains
   */
  constructor(
    port: KeeperSyncPort,
    first: readonly string[],
    cursors: ReadonlyMap<string, ChainCursor | undefined> = new Map(),
  ) {
    this.#port = port;
    this.#first = first;
    this.#cursors = new ChainCursors(port, cursors);
  }

  /** For each reachable keeper with data of this group: whether it has everything that this device has. */
  get keepers(): ReadonlyMap<PeerId, boolean> {
    return new Map(
      this.#inUse.filter(hasSomething).map(({ keeper, chains, states }) => {
        const isWhole = ({ sealed, isDone }: RemoteChain): boolean => isDone && states?.get(sealed.id)?.[4] !== true;
        return [keeper, [...chains.values()].every(isWhole)];
      }),
    );
  }

  /**
   * The keepers that this device uploads to and that have answered on their current link, whether or not they hold any
   * of the group's data yet. Keepers that are themselves members of the group are left out.
   */
  get answering(): readonly PeerId[] {
    return this.#inUse.flatMap(({ keeper, states }) => (states ? keeper : []));
  }

  get logCopies(): readonly LogCopy[] {
    return this.#inUse.filter(hasSomething).flatMap((store) => {
      const chain = store.chains.get('log');
      if (chain === undefined) return [];
      const isRead = isFinished(store, chain) && !store.isClosed;
      return { summary: chain.summary, isReading: chain.job?.type === 'read', isRead };
    });
  }

  /**
   * The keepers that are connected now and have answered this device's subscription to one of the group's stores. The
   * list includes members that act as keepers, and keepers that the group no longer uploads to.
   */
  get reachable(): readonly PeerId[] {
    const others = [...this.#stores.values()].flatMap(({ keeper, states, isOld }) => (states && !isOld ? keeper : []));
    return [...new Set([...this.answering, ...others])];
  }

  /**
   * The keepers' stores to which this device currently uploads the group's data. Stores at keepers that are themselves
   * members of the group are left out.
   */
  get #inUse(): readonly RemoteStore[] {
    return this.#current.filter(({ keeper, isInside }) => !isInside && !this.#port.isFormer?.(keeper));
  }

  /**
   * The group's current stores at keepers and members. This leaves out the older stores that this device still reads:
   * those from before a key rotation, and those from before an upgrade of the group's protocol version.
   */
  get #current(): readonly RemoteStore[] {
    return [...this.#stores.values()].filter(({ isOld, isArchive }) => !isOld && !isArchive);
  }

  /**
   * Whether a member has made read-only the keeper's store that belongs to this device's group key. Members do that
   * after a key rotation, so it shows that this device lacks the newest epoch secret.
   */
  get isClosed(): boolean {
    return this.#current.some(({ isClosed, isInside }) => isClosed && !isInside);
  }

  /**
   * Whether this device is still waiting for data from a member-hosted store: an encrypted store that a member of the
   * group, possibly this device itself, holds in the role of a keeper. A store is not waited for if its host has left
   * this device's subscription unanswered for more than `MAX_IDLE` ticks.
   */
  get isReading(): boolean {
    return [...this.#stores.values()].some((store) => {
      if (!store.isInside || store.idle > MAX_IDLE) return false;
      if (store.states === undefined)
        return [...this.#replicas.keys()].some((name) => this.#port.wants(store.keeper, name, true));
      return [...store.chains.values()].some(({ job }) => job !== undefined && job.type !== 'put');
    });
  }

  /** Whether a keeper outside the group may hold a shared document that the app does not have open. */
  get mayHaveUnopened(): boolean {
    return [...this.#stores.values()].some(mayHoldUnopened);
  }

  /** The group's current stores, at keepers and members, that are reachable now. */
  get connected(): readonly RemoteStore[] {
    return this.#current.filter(({ states }) => states !== undefined);
  }

  /** Whether an upload of the named replica to the keeper is in progress. */
  isPutting(keeper: PeerId, name: string): boolean {
    return [...this.#stores.values()].some((one) => one.keeper === keeper && one.chains.get(name)?.job?.type === 'put');
  }

  add(name: string, replica: Replica): void {
    this.#replicas.set(name, replica);
    for (const store of this.#stores.values()) {
      this.#fill(store, [name]);
      const chain = store.chains.get(name);
      if (chain !== undefined) chain.isLeaving = false;
    }
    this.#followArchives();
  }

  /**
   * Stops synchronising a replica. The store that this device hosts for members gets the replica's last changes, so
   * that members can still fetch them.
   */
  remove(name: string, nowMs: number): void {
    for (const store of this.#stores.values()) {
      const chain = store.chains.get(name);
      if (chain !== undefined && store.keeper === this.#port.our) {
        chain.isLeaving = true;
        this.#advance(store, chain, nowMs, true);
      }
      // A keeper stores each replica as a chain of items, and one delta of the replica may take several items. If such
      // an upload is in progress, keep this device's record of the chain, so that the upload can finish.
      if (chain?.job?.type !== 'put') store.chains.delete(name);
    }
    this.#replicas.delete(name);
  }

  /** Sets the friends and members to use as keepers, best first. Call it again after a key rotation. */
  use(keepers: readonly PeerId[], nowMs: number): void {
    // A keeper that was a member knows the keys of its earlier stores. Once its membership ends, it could forge items
    // there, so this device stops reading those stores at once, and trusts only its pins.
    const gone = this.#joined.filter((keeper) => !this.#port.isInside(keeper));
    for (const store of [...this.#stores.values()])
      if (store.isOld && gone.includes(store.keeper)) this.#finish(Object.assign(store, { idle: Infinity }), nowMs);
    for (const store of unfinishedAt(this.#port, keepers)) this.#subscribe(store.sealed.id, store);
    this.#keepers = keepers;
    this.#follow(nowMs);
    this.#joined = joinedKeepers(this.#port, keepers);
  }

  /**
   * Uploads local changes at once, so that they reach the keepers before the app ends.
   * @param name of the replica. By default all are uploaded, as when the group closes
   */
  hurry(nowMs: number, name?: string): void {
    for (const [store, chain] of this.#all()) {
      if (store.isOld || (name !== undefined && chain.name !== name)) continue;
      Object.assign(chain, { isUrgent: true, isDone: false, isLeaving: name === undefined });
      this.#advance(store, chain, nowMs);
    }
  }

  /**
   * Notes a local change of an app's replica. The change is uploaded at the next tick, since more changes may follow.
   */
  changed(name: string): void {
    for (const [store, chain] of this.#all()) if (chain.name === name && !store.isOld) chain.isDone = false;
  }

  /**
   * Times out requests, and uploads what keepers still lack, including the data of other members who have not uploaded
   * it themselves. Call it every few seconds.
   */
  tick(nowMs: number): void {
    for (const [store, chain] of this.#all()) {
      const { job } = chain;
      // Time out the request to the keeper that is in progress for this chain. No request has a longer timeout than an
      // upload (`PUT_TIMEOUT_MS`), so a deadline that is further in the future than that means that the clock was set
      // back. Such a request is timed out, too.
      if (job !== undefined && (nowMs >= job.untilMs || nowMs < job.untilMs - PUT_TIMEOUT_MS)) {
        chain.job = undefined;
        if (job.type === 'put') markIncomplete(chain);
        backOff(chain, nowMs);
      }
      this.#advance(store, chain, nowMs, true);
    }
    for (const store of [...this.#stores.values()]) {
      // The wait for an old store counts only while its keeper answers: for the next store, or for this one if the
      // keeper has joined the group and so has no next store.
      const witness = this.#port.isInside(store.keeper) ? store : this.#successorOf(store);
      const isWaitedFor = store.isOld ? witness?.states !== undefined : store.states === undefined;
      if (isWaitedFor) store.idle += 1;
      this.#finish(store, nowMs);
    }
    reportExhausted(this.#port, this.#keepers, [...this.#stores.values()]);
  }

  // The following methods handle the answers and notifications that keepers send.

  /**
   * Called when this device has connected or reconnected to the keeper that holds the store `id`. The keeper's next
   * update will list the state of all chains in that store, not only of those that have changed.
   */
  linked(id: string): void {
    const store = this.#stores.get(id);
    if (store === undefined) return;
    Object.assign(store, { isFresh: true, idle: 0 });
    if (store.isOld) this.#port.close(store.keeper, id);
  }

  /** Notes that the keeper has refused the subscription to a store. */
  refused(id: string): void {
    const store = this.#stores.get(id);
    if (store !== undefined) store.idle = Infinity;
  }

  lost(id: string): void {
    const store = this.#stores.get(id);
    if (store === undefined) return;
    store.states = undefined;
    for (const chain of store.chains.values()) Object.assign(chain, { job: undefined, parts: [], summary: undefined });
  }

  receivedState(id: string, { isClosed, chains }: KeeperStoreState, nowMs: number): void {
    const store = this.#stores.get(id);
    if (store === undefined) return;
    store.isClosed = isClosed;
    const { isFresh, states = new Map<string, ChainState>() } = store;
    Object.assign(store, { isFresh: false, states });
    if (isFresh) {
      states.clear();
      this.#fill(store);
    }
    for (const [name, state] of Object.entries(chains)) {
      const [, tip, mark] = stateOf(store, { sealed: { id: name } });
      if (states.size < MAX_STATES || states.has(name)) states.set(name, state);
      const chain = chainOf(store, name);
      if (chain === undefined) continue;
      if (tip !== state[1]) chain.changedMs = isFresh ? -Infinity : nowMs;
      // This device caches a summary of the data in each of the keeper's chains. If the keeper reports that a chain has
      // changed, drop the cached summary, so that it is fetched again. The exception is a store from before a key
      // rotation: a removed member can still write to that store, so a newer summary there cannot be trusted.
      if ((tip !== state[1] || mark !== state[2]) && !store.isOld) chain.summary = undefined;
    }
    for (const chain of [...store.chains.values()]) {
      // If the chain ends before this device's read position, report that the keeper has lost items. A store from
      // before a key rotation is exempt, since a keeper is allowed to delete it.
      if (!store.isOld && chain.read[0] > stateOf(store, chain)[0]) this.#accuse(store, chain, 'lost', nowMs);
      chain.isUrgent ||= isFresh;
      if (isFresh || chain.sealed.id in chains) this.#advance(store, chain, nowMs);
    }
    pinBeforeRotation(this.#port, [...this.#stores.values()], [...this.#replicas.keys()]);
    this.#finish(store, nowMs);
  }

  /** Handles the encrypted summary of a chain, which this device had requested from the keeper. */
  summarized(on: string, id: string, sealed: Uint8Array, nowMs: number): void {
    const store = this.#stores.get(on);
    const chain = chainOf(store, id);
    if (store === undefined || chain?.job?.type !== 'ask') return;
    const content = chain.sealed.open(sealed);
    const list = content && this.#port.decode(content);
    const [of, summary = null] = Array.isArray(list) ? (list as readonly unknown[]) : [];
    Object.assign(chain, { job: undefined, summary, isOpen: of !== stateOf(store, chain)[1] });
    this.#advance(store, chain, nowMs, true);
    this.#finish(store, nowMs);
  }

  item(on: string, id: string, bytes: Uint8Array, nowMs: number): void {
    const store = this.#stores.get(on);
    const chain = chainOf(store, id);
    const job = chain?.job;
    if (store === undefined || chain === undefined || job?.type !== 'read') return;
    const content = chain.sealed.open(bytes);
    const opened = content && unwrap(content);
    const item = opened && readItem(opened.item);
    const isNext = item !== undefined && comesNext(item, job);
    if (!isNext) this.#accuse(store, chain, 'changed', nowMs);
    job.tip = opened?.tip ?? this.#port.hashOf(bytes);
    job.bytes += bytes.length;
    job.untilMs = nowMs + TIMEOUT_MS;
    const isTooMuch = job.bytes > MAX_READ_BYTES;
    chain.isBroken ||= !isNext || isTooMuch;
    if (item === undefined || isTooMuch) return;
    for (const one of store.pins ? verifiedItems(store, chain, item, this.#port.hashOf(bytes)) : [item]) {
      const delta = deltaEndingWith(chain, one);
      if (delta !== undefined) this.#merge(chain, delta);
    }
  }

  /**
   * Called when a keeper's answer to a request for a chain's items is complete. If the answer stopped short of the
   * chain's end, the remaining items still have to be requested.
   * @param on the id of the store at the keeper
   * @param id the id of the chain
   * @param number the position in the chain of the last item received
   */
  ended(on: string, id: string, number: number, nowMs: number): void {
    const store = this.#stores.get(on);
    const chain = chainOf(store, id);
    const job = chain?.job;
    if (store?.states === undefined || chain === undefined || job?.type !== 'read') return;
    chain.job = undefined;
    store.idle = 0;
    const [last, tip] = stateOf(store, chain);
    const isMore = job.after < number && number < last;
    chain.read = isMore ? [number, job.tip] : [last, tip];
    if (!isMore && (chain.isBroken || job.tip !== tip)) {
      // The keeper's answer had missing or altered items. The whole chain is read again after a backoff, in case the
      // fault was temporary. Until then, this device proceeds as if it had read the chain to its end.
      if (job.tip !== tip) this.#accuse(store, chain, 'changed', nowMs);
      chain.againMs = nowMs + nextBackoffMs(chain, nowMs);
    } else if (!isMore && chain.againMs === 0) chain.againMs = Infinity;
    if (chain.parts.length === 0) this.#cursors.remember(store, chain);
    this.#advanceDependents(store, chain, nowMs);
    this.#finish(store, nowMs);
  }

  /**
   * Handles a keeper's acceptance or refusal of an upload to a chain. An upload appends an item to the chain, or
   * replaces the anti-entropy summary (such as a version vector) that describes the chain's content, or does both.
   */
  answered(on: string, id: string, refused: string | undefined, nowMs: number): void {
    const store = this.#stores.get(on);
    const chain = chainOf(store, id);
    const job = chain?.job;
    if (store?.states === undefined || chain === undefined || job?.type !== 'put') return;
    const [last, tip, , bytes, isCut] = stateOf(store, chain);
    if (refused !== undefined) {
      chain.job = undefined;
      markIncomplete(chain);
      if (refused === 'forbidden') this.#port.sponsors?.set(store.keeper, undefined);
      if (refused === 'closed') store.isClosed = true;
      // An upload is a compare-and-swap on the chain's last item, and the keeper answers `behind` if that comparison
      // fails. If the last item has indeed changed, another member appended first, and this device can carry on at
      // once. Otherwise, or on any other refusal here, assume that the keeper is at fault, and back off.
      else if (refused !== 'behind' || tip === job.after) backOff(chain, nowMs);
      this.#advance(store, chain, nowMs);
      return this.#finish(store, nowMs);
    }
    const isLast = job.sent === partsIn(job.bytes);
    chain.read = job.cursor;
    // While this upload was in flight, the keeper may have reported that another member has appended a later item to
    // the chain. In that case, this device's record of the chain's last item must not be set back to the item just
    // uploaded.
    const isNewest = last <= job.cursor[0];
    const mark = isLast && job.isSure ? markOf(this.#port, chain, job.summary) : '';
    if (isNewest) store.states.set(id, [...job.cursor, mark, bytes, isCut]);
    if (!isLast) return putNextPart(this.#port, store, chain, job, nowMs);
    Object.assign(chain, { job: undefined, claimed: job.summary });
    if (isNewest) Object.assign(chain, { summary: job.isSure ? job.summary : undefined, isOpen: !job.isSure });
    this.#cursors.remember(store, chain);
    // The replica may have changed during the upload, so check whether the keeper's chain needs a further upload. Also
    // resume syncing any other chains that were waiting for this upload to end.
    this.#advanceDependents(store, chain, nowMs);
    this.#finish(store, nowMs);
  }

  #follow(nowMs: number): void {
    const now = new Map<string, RemoteStore>();
    for (const keeper of this.#keepers) {
      const sealed = this.#port.storeAt(keeper);
      if (sealed === undefined) continue;
      // The group can return to an earlier key, which makes that key's store the current one again. If this device is
      // subscribed to that store only to download leftover documents, unsubscribe, so that it is set up afresh below
      // for both reading and writing.
      if (this.#stores.get(sealed.id)?.pins) this.#leave(this.#stores.get(sealed.id)!);
      now.set(sealed.id, this.#stores.get(sealed.id) ?? remoteStoreOf(keeper, sealed, this.#port.isInside(keeper)));
    }
    for (const [id, store] of [...this.#stores]) {
      if (store.isArchive) continue;
      if (now.has(id)) store.isOld = false;
      else if (!mustFinish(this.#port, this.#keepers, store)) this.#leave(store);
      else if (!store.isOld) this.#retire(store, nowMs);
    }
    for (const [id, store] of now) {
      saveKeyIfAtRisk(this.#port, store);
      this.#subscribe(id, store);
    }
    this.#followArchives();
    pinBeforeRotation(this.#port, [...this.#stores.values()], [...this.#replicas.keys()]);
    for (const store of [...this.#stores.values()]) {
      this.#fill(store);
      this.#finish(store, nowMs);
    }
  }

  /**
   * A protocol upgrade or a key rotation starts a new store at each keeper. But an earlier store, here called an
   * archive, may hold the only copy of a Yjs document, or of other shared data, that this device can get. This method
   * subscribes to each archive that this device has to read or to pin. It unsubscribes from all other archives,
   * including those at keepers that this device no longer uses.
   */
  #followArchives(): void {
    const needed = archivesAt(this.#port, this.#keepers, [...this.#replicas.keys()]);
    // A key rotation limits a store of an earlier protocol version to its pins, so that store is set up anew.
    for (const [id, store] of this.#stores)
      if (store.isArchive && (!needed.has(id) || !needed.get(id)!.pins !== !store.pins)) this.#leave(store);
    for (const [id, store] of needed) this.#subscribe(id, store);
  }

  #subscribe(id: string, store: RemoteStore): void {
    if (this.#stores.has(id)) return;
    this.#stores.set(id, store);
    this.#port.follow(store.keeper, id, store.isInside);
  }

  /**
   * Stops uploading to a keeper's store after a key rotation, or once the keeper has joined the group. It asks the
   * keeper to make the store read-only, so that no removed member can change it. This device still reads it to its end.
   */
  #retire(store: RemoteStore, nowMs: number): void {
    Object.assign(store, { isOld: true, idle: 0 });
    this.#port.retired?.add(store.keeper, store.sealed);
    if (store.states !== undefined) this.#port.close(store.keeper, store.sealed.id);
    for (const chain of store.chains.values()) this.#advance(store, chain, nowMs);
    const old = [...this.#stores.values()].filter(({ keeper, isOld }) => isOld && keeper === store.keeper);
    if (old.length <= MAX_OLD) return;
    this.#port.retired?.delete(old[0]!.sealed.id);
    this.#leave(old[0]!);
  }

  /**
   * After a key rotation, the group has an old and a new store at each keeper. This unsubscribes from the old store
   * once this device has read the chains of all its open replicas there, or the keeper has been silent for too long.
   * For each chain that was read to its end, the summary of its content (such as a version vector) is remembered, so
   * that this device uploads to the new store only the data that the old one lacks. For each replica that the app does
   * not have open, the hash of its chain's last item is saved, so that the chain can be downloaded and verified later.
   * Before that, any earlier store is noted as one that lets this device begin the new store (`sponsor-stores.ts`).
   */
  #finish(store: RemoteStore, nowMs: number): void {
    const sponsored = updateSponsor(this.#port, store, this.#current);
    if (sponsored !== undefined)
      for (const chain of [...sponsored.chains.values()]) this.#advance(sponsored, chain, nowMs);
    if (unpinFinished(this.#port, store)) this.#followArchives();
    if (!store.isOld) return;
    const chains = [...store.chains.values()];
    const isRead = store.states !== undefined && chains.every((chain) => isFinished(store, chain));
    if (!isRead && store.idle <= MAX_OLD_IDLE) return;
    const next = this.#successorOf(store);
    this.#port.retired?.pin(store.sealed.id, pinsOf(store, this.#replicas.keys()));
    this.#leave(store);
    if (next === undefined) return;
    for (const chain of store.isBeforeUpgrade ? [] : chains)
      if (isFinished(store, chain)) next.before.set(chain.name, chain.summary);
    for (const chain of [...next.chains.values()]) this.#advance(next, chain, nowMs);
  }

  /**
   * Given a store that the group used before a key rotation, returns the store that the group now uses at the same
   * keeper. `undefined` if there is none, or if the given store is the current one.
   */
  #successorOf({ keeper, isOld }: RemoteStore): RemoteStore | undefined {
    return isOld ? this.#current.find((other) => other.keeper === keeper && !other.isInside) : undefined;
  }

  #leave({ keeper, sealed, chains, isInside }: RemoteStore): void {
    this.#stores.delete(sealed.id);
    this.#port.unfollow(keeper, sealed.id);
    // Delete this device's read positions in the store, unless a member of the group hosts it. That member may come
    // back online, and its store, unlike that of an outside keeper, stays the same across key rotations.
    if (!isInside) for (const chain of chains.values()) this.#cursors.forget(sealed.id, chain.sealed.id);
  }

  /**
   * Updates which chains this device reads and writes in one store at a keeper. For each replica in `names`, it adds
   * the replica's chain to `store.chains` if the replica should be synchronised through that keeper, and removes the
   * chain if not.
   */
  #fill(store: RemoteStore, names: Iterable<string> = this.#replicas.keys()): void {
    if (store.states === undefined) return;
    for (const name of names) {
      const isWanted = this.#port.wants(store.keeper, name, store.isInside) && mayHold(store, name);
      if (isWanted === store.chains.has(name)) continue;
      if (!isWanted) store.chains.delete(name);
      else {
        const sealed = store.sealed.chain(name);
        store.chains.set(name, chainIn(sealed, name, ...this.#cursors.of(store.sealed.id, sealed.id)));
      }
    }
  }

  *#all(): Iterable<readonly [RemoteStore, RemoteChain]> {
    for (const store of this.#stores.values()) for (const chain of store.chains.values()) yield [store, chain];
  }

  /**
   * Call it when a download from a keeper's chain, or an upload to it, has ended. It starts that chain's next request,
   * if one is needed, and then does the same for the chains that may have been waiting for it. Those are the chains
   * that hold the same replica at other keepers. If the chain holds the membership log, which is downloaded before the
   * other replicas, they also include all other chains in the same store.
   */
  #advanceDependents(store: RemoteStore, chain: RemoteChain, nowMs: number): void {
    this.#advance(store, chain, nowMs);
    for (const [other, each] of this.#all())
      if (each !== chain && (each.name === chain.name || (other === store && this.#first.includes(chain.name))))
        this.#advance(other, each, nowMs);
  }

  /**
   * Starts the next request to the keeper for one chain, unless one is already in flight. The request fetches the
   * chain's anti-entropy summary, reads its items, or uploads new data.
   * @param isDue true to send the request now, false to leave it for the next tick. It defaults to true only if the
   *   store is from before a key rotation, or the chain is flagged as urgent, as it is after this device has connected
   *   to the keeper and when the group is closing
   */
  #advance(
    store: RemoteStore,
    chain: RemoteChain,
    nowMs: number,
    isDue: boolean = chain.isUrgent || store.isOld,
  ): void {
    const replica = this.#replicas.get(chain.name);
    if (replica === undefined && chain.job === undefined) store.chains.delete(chain.name);
    if (replica === undefined || this.#isBusy(store, chain, nowMs)) return;
    const [last, tip, mark] = stateOf(store, chain);
    const ours = replica.summary() ?? null;
    if (nowMs >= chain.againMs) Object.assign(chain, { read: START, againMs: 0, isBroken: false });
    const isSame = mark !== '' && mark === markOf(this.#port, chain, ours);
    const isRead = !isBehind(store, chain) || (isSame && chain.againMs !== 0);
    // Data that the keeper has just received are often on their way from a neighbour to this device, too. So reading
    // them from the keeper waits for the next timer tick.
    if (!isDue && !(isRead && isSame)) return;
    if (!isRead && !this.#maySkipReading(store, chain, replica, nowMs)) return;
    if (isBehind(store, chain)) {
      chain.read = [last, tip];
      this.#cursors.remember(store, chain);
    }
    if (isSame) return markDone(chain, ours);
    beginChain(store, chain);
    if (chain.summary === undefined) return this.#ask(store, chain, nowMs);
    this.#add(store, chain, replica, ours, nowMs);
  }

  #takesUploads(store: RemoteStore): boolean {
    return !store.isClosed && this.#mayPut(store);
  }

  /** Computing a delta would load a closed document at each tick, for a store that takes nothing. */
  #refusesDocument(store: RemoteStore, chain: RemoteChain): boolean {
    return chain.name.startsWith(SHARED) && chain.summary === null && !this.#mayPut(store);
  }

  /**
   * Decides whether this device can skip downloading a chain from a keeper. It can if it has read none of the chain
   * yet, and its local replica already has all the data that the chain holds, according to the chain's anti-entropy
   * summary. Otherwise this method asks the keeper for the chain's next items, or first for that summary if it is
   * needed and still unknown.
   * @returns whether the chain can be skipped
   */
  #maySkipReading(store: RemoteStore, chain: RemoteChain, replica: Replica, nowMs: number): boolean {
    const isNew = chain.read === START && chain.againMs !== 0 && stateOf(store, chain)[0] > 0;
    if (isNew && chain.summary === undefined) this.#ask(store, chain, nowMs);
    else if (!isNew || chain.isOpen || mayLack(replica, chain.summary)) this.#read(store, chain, nowMs);
    else return true;
    return false;
  }

  #isBusy(store: RemoteStore, chain: RemoteChain, nowMs: number): boolean {
    if (store.states === undefined || chain.job !== undefined || nowMs < chain.restUntilMs) return true;
    // After a key rotation, the group's new store at a keeper is not used until this device has read the old one there.
    // The new store gets only the data that the old one lacks.
    const all = [...this.#stores.values()];
    const hasOld = all.some((old) => old.isOld && old.keeper === store.keeper);
    if (hasOld && !store.isOld && !store.isInside) return true;
    const [, tip, mark] = stateOf(store, chain);
    // A large delta is uploaded as several chain items. If the chain is not empty (`tip`) but the keeper reports no
    // hash that summarises its content (`mark`), another member is in the middle of such an upload. Wait for the next
    // item, for at most `TIMEOUT_MS` after the chain last changed.
    if (tip !== '' && mark === '' && nowMs < chain.changedMs + TIMEOUT_MS && nowMs >= chain.changedMs) return true;
    // Wait while this device is downloading the same replica from another store, since that download may bring the
    // same data as this store has.
    if (all.some(({ chains }) => chains.get(chain.name)?.job?.type === 'read')) return true;
    return awaitsMembership(store, chain, this.#first, nowMs);
  }

  #ask(store: RemoteStore, chain: RemoteChain, nowMs: number): void {
    chain.job = { type: 'ask', untilMs: nowMs + TIMEOUT_MS };
    this.#port.ask(store.keeper, store.sealed.id, chain.sealed.id);
  }

  #read(store: RemoteStore, chain: RemoteChain, nowMs: number): void {
    const [last] = stateOf(store, chain);
    // A keeper numbers a chain's items consecutively, and this device's cursor holds the number and the hash of the
    // last item that it read. Here that hash differs from the hash of the keeper's newest item, so the cursor's number
    // should be lower than that item's. If it is not, the keeper has lost items, and other members may have appended
    // new ones under the same numbers. Then read the chain again from the start.
    if (chain.read[0] >= last) chain.read = START;
    const [after, tip] = chain.read;
    if (after === 0) Object.assign(chain, { parts: [], isBroken: false });
    chain.job = { type: 'read', untilMs: nowMs + TIMEOUT_MS, after, tip, bytes: 0 };
    this.#port.read(store.keeper, store.sealed.id, chain.sealed.id, after);
  }

  /**
   * Uploads the data that this device has and a chain lacks, along with the summary that the chain will then have. Call
   * it only once this device has read the whole chain.
   */
  #add(store: RemoteStore, chain: RemoteChain, replica: Replica, ours: unknown, nowMs: number): void {
    if (!this.#isForOthers(store, chain)) return markDone(chain);
    if (this.#refusesDocument(store, chain)) return markIncomplete(chain);
    const { summary, claimed, isOpen } = chain;
    const delta = replica.missing(summary, MAX_DELTA_BYTES);
    // Decide whether this upload may replace the summary that the keeper stores to describe the chain's contents. If
    // items were missing or altered when this device read the chain, it may lack some of those contents, so it first
    // waits until it has read the chain intact. It gives up waiting once the chain has had more than one recent failure
    // (a corrupt read, a timeout, or a request that the keeper refused).
    const isSure = chain.againMs === Infinity || chain.faults > 1;
    // A keeper stores each replica as a chain of items, with an anti-entropy summary of their data. A key rotation
    // starts a new, empty chain, for which this device carries over the old chain's summary. Upload that summary even
    // if there are no new data, or other members would conclude that the keeper has none of the replica's data.
    const isFirst = summary !== null && !hasBegun(stateOf(store, chain));
    const hasChanges = delta !== undefined || isFirst || (isSure && (isOpen || replica.lacks(summary)));
    if (!hasChanges) return markDone(chain);
    if (!this.#takesUploads(store)) return markIncomplete(chain);
    const bytes = delta ?? NOTHING;
    // Detect whether the keeper has lost an earlier upload, by comparing two deltas. `bytes` has the data that the
    // keeper's chain lacks now. `unclaimed` has the data that the chain would lack if it still had `claimed`, its
    // summary after this device's last upload. If `bytes` is larger, the chain has lost data. Usually the summary has
    // not changed since that upload, so the two deltas are equal, and the second need not be computed.
    const isKnown = claimed === undefined || claimed === summary;
    const unclaimed = isKnown ? bytes : (replica.missing(claimed, MAX_DELTA_BYTES) ?? NOTHING);
    if (!isSure && unclaimed.length === 0) return;
    if (unclaimed.length < bytes.length) {
      // The keeper stores a summary of the replica's data that it holds, such as a version vector, and that summary
      // omits data that this device has uploaded before. Either the keeper has lost those data or pretends to, or a
      // member who lacks them has overwritten the summary. Upload them again after a backoff.
      chain.claimed = undefined;
      markIncomplete(chain);
      return backOff(chain, nowMs);
    }
    const after = summaryAfter(replica, summary, bytes, ours);
    const whole = snapshotFor(store, chain, replica);
    const job: ChainJob = {
      type: 'put',
      untilMs: 0,
      bytes: whole ?? bytes,
      summary: after,
      isSure,
      isWhole: whole !== undefined,
      sent: 0,
      after: '',
      cursor: START,
    };
    if (!isPuttable(job)) return markIncomplete(chain);
    putNextPart(this.#port, store, chain, job, nowMs);
  }

  /**
   * Whether this device should upload a replica to a keeper's store. It uploads nothing to a store from before a key
   * rotation or a protocol upgrade, nor to a keeper that the group has stopped using, such as one whose address only a
   * former member had published. This device also hosts a store itself, as a keeper for the other members. It copies a
   * replica into that store only when the app closes the replica or the group: until then, members sync directly with
   * the open replica.
   */
  #isForOthers({ isOld, isArchive, keeper }: RemoteStore, { isLeaving }: RemoteChain): boolean {
    return !isOld && !isArchive && !this.#port.isFormer?.(keeper) && (isLeaving || keeper !== this.#port.our);
  }

  /**
   * Whether this device may upload to a store at a keeper. It may if the store already has data of the group. If the
   * store is empty, it may in two cases: the keeper is a member of the group; or fewer than {@link MAX_KEEPERS}
   * reachable keepers have data of the group so far, and the keeper is a friend of the user or has an earlier store of
   * the group (`sponsor-stores.ts`).
   */
  #mayPut(store: RemoteStore): boolean {
    if (hasSomething(store)) return true;
    const mayBegin = this.#port.mayBegin(store.keeper) || this.#port.sponsors?.at(store.keeper) !== undefined;
    return mayBegin && (store.isInside || this.keepers.size < MAX_KEEPERS);
  }

  /**
   * Warns the app that a keeper has lost or altered data that members uploaded to it, at most once an hour for each
   * store. There is no warning if the keeper has itself reported that it evicted the chain's oldest items, or if the
   * keeper is a member of the group. Nor is there one if the store belongs to an earlier protocol version or group key
   * and is consulted only for leftover documents, since keepers delete stores that have gone unused for a month.
   */
  #accuse(store: RemoteStore, chain: RemoteChain, what: 'lost' | 'changed', nowMs: number): void {
    const [, , , , isCut] = stateOf(store, chain);
    if (store.isInside || store.isArchive || isCut || nowMs < store.accusedMs + WELL_MS) return;
    store.accusedMs = nowMs;
    this.#port.accuse(store.keeper, what);
  }

  #merge(chain: RemoteChain, bytes: Uint8Array): void {
    try {
      if (this.#replicas.get(chain.name)?.merge(bytes) === true) this.#port.merged();
    } catch {
      // A member has uploaded a malformed delta.
      chain.isBroken = true;
    }
  }
}
