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
 * only the data that the old one lacks, or all if the group has a personal link.
 * If the app does not have a Yjs document open at that time, the document's chain
 * is read from the old store later, when the app opens it: see `pinned-chains.ts`. An upgrade of the group's protocol
 * version also gives the group a new store at each keeper: see `stores-before-upgrade.ts`. A keeper that joins the
 * group keeps only earlier stores: see `keepers-that-joined.ts`.
 */
import type { PeerId } from '../../../../base/ids.ts';
import type { ChainState, KeeperStoreState } from '../../../keepers/wire.ts';
import { readItem } from './chain-format.ts';
import { ChainCursors } from './chain-cursors.ts';
import { PUT_TIMEOUT_MS, putMissing, putNextPart } from './chain-upload.ts';
import type { KeeperSyncPort } from './keeper-sync-port.ts';
import { joinedKeepers, mustFinish, unfinishedAt } from './earlier-stores/keepers-that-joined.ts';
import {
  archivesAt,
  mayHold,
  pinBeforeRotation,
  unpinFinished,
  verifiedItems,
} from './earlier-stores/pinned-chains.ts';
import { isReadToItsEnd, saveRemains } from './earlier-stores/finished-stores.ts';
import { updateSponsor } from './earlier-stores/sponsor-stores.ts';
import { mayMerge, openWindow, reviewWindow } from './read-window.ts';
import { isBusy, TIMEOUT_MS } from './request-order.ts';
import { mayHoldUnopened, reportExhausted, saveKeyIfAtRisk } from './unread-documents.ts';
import { unwrap } from '../redaction/replaceable-item.ts';
import {
  backOff,
  beginChain,
  chainIn,
  chainOf,
  comesNext,
  deltaEndingWith,
  doubtUnmarked,
  hasSomething,
  isBehind,
  isFinished,
  isLog,
  markDone,
  markIncomplete,
  markOf,
  mayLack,
  nextBackoffMs,
  partsIn,
  remoteStoreOf,
  START,
  stateOf,
  WELL_MS,
  type RemoteChain,
  type ChainCursor,
  type RemoteStore,
} from './remote-store-state.ts';
import type { Replica } from '../../sync/anti-entropy.ts';
import { SHARED } from '../../sync/replica-names.ts';

/** The most keepers for one group (our choice: any one may be offline for days). */
const MAX_KEEPERS = 4;
/** The most stores of earlier keys that are read at one keeper (our choice: over a year of monthly rotations). */
const MAX_OLD = 16;
/** The most bytes accepted for one read: twice the 1 MiB after which a correct keeper ends its answer. */
const MAX_READ_BYTES: number = 2 * 2 ** 20;
/** Ticks of silence after which a member-hosted store is no longer awaited, and an old store abandoned (our choice). */
const MAX_IDLE = 2;
const MAX_OLD_IDLE = 24;
/** The most chains of one store whose state is remembered: twice as many as a correct keeper allows. */
const MAX_STATES = 1_024;

/** A connected keeper's copy of the message log. */
export interface LogCopy {
  readonly keeper: PeerId;
  /** Its version vector, if this device knows it. */
  readonly summary: unknown;
  /** The same when this device had last read all that the keeper has. */
  readonly lastRead: unknown;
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
  readonly stores: ReadonlyMap<string, RemoteStore> = this.#stores;
  readonly #cursors: ChainCursors;

  /**
   * @param first the replicas that are read first, since messages of unknown authors would be discarded
   * @param cursors the saved read positions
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

  /** The outside keepers in use that have answered on their current link, whether or not they hold any data. */
  get answering(): readonly PeerId[] {
    return this.#inUse.flatMap(({ keeper, states }) => (states ? keeper : []));
  }

  get logCopies(): readonly LogCopy[] {
    return this.#inUse.filter(hasSomething).flatMap((store) => {
      const chain = store.chains.get('log');
      if (chain === undefined) return [];
      const isRead = isFinished(store, chain) && !store.isClosed;
      const { summary, lastRead, job } = chain;
      return { keeper: store.keeper, summary, lastRead, isReading: job?.type === 'read', isRead };
    });
  }

  /** All keepers and members that have answered on their current link, also those that get no uploads. */
  get reachable(): readonly PeerId[] {
    const others = [...this.#stores.values()].flatMap(({ keeper, states, isOld }) => (states && !isOld ? keeper : []));
    return [...new Set([...this.answering, ...others])];
  }

  /** The stores outside the group to which this device uploads. */
  get #inUse(): readonly RemoteStore[] {
    return this.#current.filter(({ keeper, isMemberHosted }) => !isMemberHosted && !this.#port.isFormer?.(keeper));
  }

  /** The stores that neither a key rotation nor an upgrade has replaced. */
  get #current(): readonly RemoteStore[] {
    return [...this.#stores.values()].filter(({ isOld, isArchive }) => !isOld && !isArchive);
  }

  /** Whether a member has closed the store of this device's key, which shows that a newer secret exists. */
  get isClosed(): boolean {
    return this.#current.some(({ isClosed, isMemberHosted }) => isClosed && !isMemberHosted);
  }

  /** Whether data are awaited from a member-hosted store, also this device's own. A host gets `MAX_IDLE` ticks. */
  get isReading(): boolean {
    return [...this.#stores.values()].some((store) => {
      if (!store.isMemberHosted || store.idle > MAX_IDLE) return false;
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

  /** Stops syncing a replica. This device's hosted store gets its last changes, for members to fetch. */
  remove(name: string, nowMs: number): void {
    for (const store of this.#stores.values()) {
      const chain = store.chains.get(name);
      if (chain !== undefined && store.keeper === this.#port.our) {
        chain.isLeaving = true;
        this.#advance(store, chain, nowMs, true);
      }
      // Keep the chain while an upload of several items is in progress.
      if (chain?.job?.type !== 'put') store.chains.delete(name);
    }
    this.#replicas.delete(name);
  }

  /** Sets the friends and members to use as keepers, best first. Call it again after a key rotation. */
  use(keepers: readonly PeerId[], nowMs: number): void {
    // A former member could forge items in its earlier stores, so stop reading them at once, and trust only the pins.
    const gone = this.#joined.filter((keeper) => !this.#port.isGroupMember(keeper));
    for (const store of [...this.#stores.values()])
      if (store.isOld && gone.includes(store.keeper)) this.#finish(Object.assign(store, { idle: Infinity }), nowMs);
    for (const store of unfinishedAt(this.#port, keepers)) this.#subscribe(store.sealed.id, store);
    this.#keepers = keepers;
    this.#follow(nowMs);
    this.#joined = joinedKeepers(this.#port, keepers);
  }

  /** Uploads the changes of one replica, or of all, at once, so that they reach the keepers before the app ends. */
  hurry(nowMs: number, name?: string): void {
    for (const [store, chain] of this.#all()) {
      if (store.isOld || (name !== undefined && chain.name !== name)) continue;
      Object.assign(chain, { isUrgent: true, isDone: false, isLeaving: name === undefined });
      this.#advance(store, chain, nowMs);
    }
  }

  /** Starts the reads that would wait for the next tick. */
  readNow(nowMs: number): void {
    for (const [store, chain] of this.#all()) if (isBehind(store, chain)) this.#advance(store, chain, nowMs, true);
  }

  /** Starts the reads and the uploads at outside keepers that would wait for the next tick. */
  syncNow(nowMs: number): void {
    for (const [store, chain] of this.#all())
      if (!store.isMemberHosted && !isFinished(store, chain)) this.#advance(store, chain, nowMs, true);
    for (const store of [...this.#stores.values()]) this.#finish(store, nowMs);
  }

  /** Notes a local change. It is uploaded at the next tick, since more may follow. */
  changed(name: string): void {
    for (const [store, chain] of this.#all()) if (chain.name === name && !store.isOld) chain.isDone = false;
  }

  /** Times out requests, and uploads what keepers still lack, also of other authors. Call it every few seconds. */
  tick(nowMs: number): void {
    for (const [store, chain] of this.#all()) {
      const { job } = chain;
      // No timeout exceeds `PUT_TIMEOUT_MS`, so a later deadline means that the clock was set back.
      if (job !== undefined && (nowMs >= job.untilMs || nowMs < job.untilMs - PUT_TIMEOUT_MS)) {
        chain.job = undefined;
        if (job.type === 'put') markIncomplete(chain);
        backOff(chain, nowMs);
      }
      this.#advance(store, chain, nowMs, true);
    }
    for (const store of [...this.#stores.values()]) {
      // The wait counts only while the keeper answers: for the next store, or for this one if the keeper has joined.
      const witness = this.#port.isGroupMember(store.keeper) ? store : this.#successorOf(store);
      const isWaitedFor = store.isOld ? witness?.states !== undefined : store.states === undefined;
      if (isWaitedFor) store.idle += 1;
      this.#finish(store, nowMs);
    }
    reportExhausted(this.#port, this.#keepers, [...this.#stores.values()]);
  }

  // The following methods handle the answers and notifications that keepers send.

  /** Called at each new link to the store's keeper, whose next update lists all chains. */
  linked(id: string): void {
    const store = this.#stores.get(id);
    if (store === undefined) return;
    Object.assign(store, { isFresh: true, idle: 0 });
    if (store.isOld && !store.isUntrusted) this.#port.close(store.keeper, id);
  }

  /** Notes that the keeper has refused the subscription to a store. */
  refused(id: string): void {
    if (this.#stores.has(id)) this.#stores.get(id)!.idle = Infinity;
  }

  lost(id: string): void {
    const store = this.#stores.get(id);
    if (store === undefined) return;
    store.states = undefined;
    // The parts of an incomplete delta stay, since the next read goes on after them.
    for (const chain of store.chains.values()) Object.assign(chain, { job: undefined, summary: undefined });
  }

  receivedState(id: string, { isClosed, chains, isHeld, isFull, nearLimit }: KeeperStoreState, nowMs: number): void {
    const store = this.#stores.get(id);
    if (store === undefined) return;
    store.isClosed = isClosed;
    store.report = { isHeld, isFull, nearLimit };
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
      // Refetch a changed chain's summary, except in an old store, where a removed member could have written it.
      if ((tip !== state[1] || mark !== state[2]) && !store.isOld) chain.summary = undefined;
    }
    if (isFresh) {
      doubtUnmarked(store);
      this.#refillMailboxes(store);
    }
    for (const chain of [...store.chains.values()]) {
      // A keeper may delete a store from before a key rotation, which is no fault.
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
    this.#advanceDependents(store, chain, nowMs, true);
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
    const isPinned = store.pins !== undefined && chain.name.startsWith(SHARED);
    for (const one of isPinned ? verifiedItems(store, chain, item, this.#port.hashOf(bytes)) : [item]) {
      const delta = deltaEndingWith(chain, one);
      if (delta !== undefined) this.#merge(chain, delta);
    }
  }

  /**
   * Called when the answer to a read is complete. It may stop short of the chain's end.
   * @param on the store's id
   * @param id the chain's id
   * @param number that of the last item received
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
      // Items were missing or altered. Read again after a backoff, and proceed meanwhile as if the chain were read.
      if (job.tip !== tip) this.#accuse(store, chain, 'changed', nowMs);
      chain.againMs = nowMs + nextBackoffMs(chain, nowMs);
    } else if (!isMore && chain.againMs === 0) chain.againMs = Infinity;
    reviewWindow(chain, this.#replicas.get(chain.name), isMore);
    if (chain.parts.length === 0 && chain.window === undefined) this.#cursors.remember(store, chain);
    this.#advanceDependents(store, chain, nowMs);
    this.#finish(store, nowMs);
  }

  /** Handles the keeper's answer to an upload. */
  answered(on: string, id: string, refused: string | undefined, nowMs: number): void {
    const store = this.#stores.get(on);
    const chain = chainOf(store, id);
    const job = chain?.job;
    if (store?.states === undefined || chain === undefined || job?.type !== 'put') return;
    const [last, tip, , bytes, isCut] = stateOf(store, chain);
    if (refused !== undefined) {
      chain.job = undefined;
      markIncomplete(chain);
      chain.isRefused ||= refused === 'full';
      if (refused === 'forbidden') this.#port.sponsors?.set(store.keeper, undefined);
      if (refused === 'closed') store.isClosed = true;
      // `behind` is a failed compare-and-swap. If the tip has changed, another member was faster. Otherwise back off.
      else if (refused !== 'behind' || tip === job.after) backOff(chain, nowMs);
      this.#advance(store, chain, nowMs);
      return this.#finish(store, nowMs);
    }
    const isLast = job.sent === partsIn(job.bytes);
    chain.read = job.cursor;
    // The keeper may already have reported a later item by another member, which must not be overwritten.
    const isNewest = last <= job.cursor[0];
    const mark = isLast && job.isSure ? markOf(this.#port, chain, job.summary) : '';
    if (isNewest) store.states.set(id, [...job.cursor, mark, bytes, isCut]);
    if (!isLast) return putNextPart(this.#port, store, chain, job, nowMs);
    Object.assign(chain, { job: undefined, claimed: job.summary, isRefused: false });
    if (isNewest) Object.assign(chain, { summary: job.isSure ? job.summary : undefined, isOpen: !job.isSure });
    this.#cursors.remember(store, chain);
    // The replica may have changed during the upload, and other chains may have waited for it.
    this.#advanceDependents(store, chain, nowMs);
    this.#finish(store, nowMs);
  }

  /** A personal link cannot ask for the key, and the member who sent it may never return. */
  #refillMailboxes(store: RemoteStore): void {
    if (!this.#inUse.includes(store) || store.isClosed || !this.#port.isNamed?.(store.keeper)) return;
    const isLoss = [...store.chains.values()].some((chain) => chain.read[0] > stateOf(store, chain)[0]);
    if (isLoss || (this.#needsWhole && !hasSomething(store))) this.#port.refill?.(store.keeper, isLoss);
  }

  #follow(nowMs: number): void {
    const now = new Map<string, RemoteStore>();
    for (const keeper of this.#keepers) {
      const sealed = this.#port.storeAt(keeper);
      if (sealed === undefined) continue;
      // The group can return to an earlier key, whose store is then no archive any more, nor untrusted.
      const known = this.#stores.get(sealed.id);
      if (known?.pins) this.#leave(known);
      if (known?.isUntrusted) this.#forget(known);
      now.set(
        sealed.id,
        this.#stores.get(sealed.id) ?? remoteStoreOf(keeper, sealed, this.#port.isGroupMember(keeper)),
      );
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
   * Subscribes to the archives that this device has to read or to pin, and unsubscribes from the others. An archive is
   * a store from before an upgrade or a rotation, and may hold the only copy of a document.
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
    this.#port.follow(store.keeper, id, store.isMemberHosted);
  }

  /**
   * Stops uploading to a store after a rotation, or once its keeper has joined. It is closed against removed members,
   * and still read to its end.
   */
  #retire(store: RemoteStore, nowMs: number): void {
    Object.assign(store, { isOld: true, idle: 0 });
    this.#port.retired?.add(store.keeper, store.sealed);
    if (store.states !== undefined) this.#port.close(store.keeper, store.sealed.id);
    for (const chain of store.chains.values()) this.#advance(store, chain, nowMs);
    const old = [...this.#stores.values()].filter(
      (one) => one.isOld && !one.isUntrusted && one.keeper === store.keeper,
    );
    for (const one of old.slice(0, -MAX_OLD)) this.#forget(one);
  }

  #forget(store: RemoteStore): void {
    this.#port.retired?.delete(store.sealed.id);
    this.#leave(store);
  }

  /**
   * Leaves an old store once its open replicas are read, or its keeper has been silent for too long. It keeps the
   * summaries of the finished chains, so that the new store gets only what the old one lacks, and pins the chains of
   * unopened replicas. Before that, any earlier store is noted as a sponsor of the new one.
   */
  #finish(store: RemoteStore, nowMs: number): void {
    const sponsored = store.isUntrusted ? undefined : updateSponsor(this.#port, store, this.#current);
    if (sponsored !== undefined)
      for (const chain of [...sponsored.chains.values()]) this.#advance(sponsored, chain, nowMs);
    const unpinned = unpinFinished(this.#port, store);
    if (unpinned.length > 0) this.#followArchives();
    // The current store has counted as complete while these documents were empty here.
    for (const name of unpinned) this.hurry(nowMs, name);
    if (!store.isOld) return;
    const isRead = isReadToItsEnd(this.#port, store);
    if (!isRead && store.idle <= MAX_OLD_IDLE) return;
    const next = this.#successorOf(store);
    saveRemains(this.#port, store, this.#replicas.keys(), isRead);
    this.#leave(store);
    if (next === undefined) return;
    for (const chain of store.isBeforeUpgrade || store.isUntrusted ? [] : store.chains.values())
      if (isFinished(store, chain) && !this.#knowsMore(next, chain.name)) next.before.set(chain.name, chain.summary);
    // The opener of a personal link has finished the new store first, without the data of this one.
    for (const chain of next.chains.values()) Object.assign(chain, { isDone: false, isUrgent: true });
    for (const chain of [...next.chains.values()]) this.#advance(next, chain, nowMs);
  }

  /** Whether another old store has named entries that this device lacks. The new store has to name them, too. */
  #knowsMore({ before }: RemoteStore, name: string): boolean {
    const replica = this.#replicas.get(name);
    return isLog(replica) && replica.gapsFor(before.get(name)) !== null;
  }

  /** The current store at the keeper of an old one, if any. */
  #successorOf({ keeper, isOld }: RemoteStore): RemoteStore | undefined {
    return isOld ? this.#current.find((other) => other.keeper === keeper && !other.isMemberHosted) : undefined;
  }

  #leave({ keeper, sealed, chains, isMemberHosted }: RemoteStore): void {
    this.#stores.delete(sealed.id);
    this.#port.unfollow(keeper, sealed.id);
    // Keep the cursors of a member-hosted store: its host may return, and the store never changes.
    if (!isMemberHosted) for (const chain of chains.values()) this.#cursors.forget(sealed.id, chain.sealed.id);
  }

  /** Adds or removes the chains of the replicas in `names`, as they should be synced through this store. */
  #fill(store: RemoteStore, names: Iterable<string> = this.#replicas.keys()): void {
    if (store.states === undefined) return;
    for (const name of names) {
      const isWanted = this.#port.wants(store.keeper, name, store.isMemberHosted) && mayHold(this.#port, store, name);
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
   * Advances a chain whose job has ended, and then those that may have waited for it: the same replica at other keepers
   * and, after the membership log, all chains of the store.
   */
  #advanceDependents(store: RemoteStore, chain: RemoteChain, nowMs: number, isDue?: true): void {
    this.#advance(store, chain, nowMs, isDue);
    for (const [other, each] of this.#all())
      if (each !== chain && (each.name === chain.name || (other === store && this.#first.includes(chain.name))))
        this.#advance(other, each, nowMs);
  }

  /**
   * Starts a chain's next request, unless one is in flight.
   * @param isDue false leaves it for the next tick. By default true only for an old store or an urgent chain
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
    // New data at the keeper are often on their way from a neighbour, too, so reading waits for the next tick.
    if (!isDue && !(isRead && isSame)) return;
    if (!isRead && !this.#maySkipReading(store, chain, replica, nowMs)) return;
    chain.window = undefined;
    if (isBehind(store, chain)) {
      chain.read = [last, tip];
      this.#cursors.remember(store, chain);
    }
    if (isSame) return markDone(chain, ours);
    beginChain(store, chain, replica, this.#needsWhole);
    if (chain.summary === undefined) return this.#ask(store, chain, nowMs);
    chain.lastRead = chain.summary;
    this.#add(store, chain, replica, ours, nowMs);
  }

  get #needsWhole(): boolean {
    return this.#port.needsWhole?.() === true;
  }

  /** Computing a delta would load a closed document at each tick, for a store that takes nothing. */
  #refusesDocument(store: RemoteStore, chain: RemoteChain): boolean {
    return chain.name.startsWith(SHARED) && chain.summary === null && !this.#mayPut(store);
  }

  /** True if the chain is unread and the replica covers its summary. Otherwise requests the summary or more items. */
  #maySkipReading(store: RemoteStore, chain: RemoteChain, replica: Replica, nowMs: number): boolean {
    const isNew = chain.read === START && chain.againMs !== 0 && stateOf(store, chain)[0] > 0;
    if (isNew && chain.summary === undefined) this.#ask(store, chain, nowMs);
    else if (!isNew || chain.isOpen || mayLack(replica, chain.summary)) this.#read(store, chain, nowMs);
    else return true;
    return false;
  }

  #isBusy(store: RemoteStore, chain: RemoteChain, nowMs: number): boolean {
    const isOpening = this.#port.isOpening?.() === true;
    return isBusy({ stores: [...this.#stores.values()], first: this.#first, isOpening }, store, chain, nowMs);
  }

  #ask(store: RemoteStore, chain: RemoteChain, nowMs: number): void {
    chain.job = { type: 'ask', untilMs: nowMs + TIMEOUT_MS };
    this.#port.ask(store.keeper, store.sealed.id, chain.sealed.id);
  }

  #read(store: RemoteStore, chain: RemoteChain, nowMs: number): void {
    // The hashes differ although the cursor is not behind, so the keeper lost items and reused their numbers.
    if (chain.read[0] >= stateOf(store, chain)[0]) chain.read = START;
    const [read, tip] = chain.read;
    if (read === 0) Object.assign(chain, { parts: [], isBroken: false });
    const maySkip = chain.name === 'log' && this.#needsWhole && !this.#port.isOpening?.();
    const after = read === 0 ? openWindow(chain, maySkip ? stateOf(store, chain)[0] : 0) : read;
    chain.job = { type: 'read', untilMs: nowMs + TIMEOUT_MS, after, tip, bytes: 0 };
    this.#port.read(store.keeper, store.sealed.id, chain.sealed.id, after);
  }

  /** Call it only once the whole chain is read. */
  #add(store: RemoteStore, chain: RemoteChain, replica: Replica, ours: unknown, nowMs: number): void {
    if (!this.#isForOthers(store, chain)) return markDone(chain);
    if (this.#refusesDocument(store, chain)) return markIncomplete(chain);
    putMissing(this.#port, store, chain, { replica, ours, mayPut: !store.isClosed && this.#mayPut(store) }, nowMs);
  }

  /**
   * Whether to upload a replica to a store. Old stores, archives and former keepers get nothing. This device's hosted
   * store gets a replica only when the app closes it, since members sync with the open one directly.
   */
  #isForOthers({ isOld, isArchive, keeper }: RemoteStore, { isLeaving }: RemoteChain): boolean {
    return !isOld && !isArchive && !this.#port.isFormer?.(keeper) && (isLeaving || keeper !== this.#port.our);
  }

  /**
   * A store that has data may always get more. An empty one may if its keeper is a member, or if fewer than {@link
   * MAX_KEEPERS} reachable keepers have data and this one is a friend or has a sponsor store.
   */
  #mayPut(store: RemoteStore): boolean {
    if (hasSomething(store)) return true;
    if (this.#port.isOpening?.()) return false;
    const mayBegin = this.#port.mayBegin(store.keeper) || this.#port.sponsors?.at(store.keeper) !== undefined;
    return mayBegin && (store.isMemberHosted || this.keepers.size < MAX_KEEPERS);
  }

  /**
   * Warns the app of lost or altered data, at most once an hour for each store. Exempt are evictions that the keeper
   * reported, members, and archives, which keepers delete after a month without use.
   */
  #accuse(store: RemoteStore, chain: RemoteChain, what: 'lost' | 'changed', nowMs: number): void {
    const [, , , , isCut] = stateOf(store, chain);
    if (store.isMemberHosted || store.isArchive || store.isUntrusted || isCut || nowMs < store.accusedMs + WELL_MS)
      return;
    store.accusedMs = nowMs;
    this.#port.accuse(store.keeper, what);
  }

  #merge(chain: RemoteChain, bytes: Uint8Array): void {
    const replica = this.#replicas.get(chain.name);
    try {
      if (replica !== undefined && mayMerge(chain, replica, bytes) && replica.merge(bytes) === true)
        this.#port.merged();
    } catch {
      // A member has uploaded a malformed delta.
      chain.isBroken = true;
    }
  }
}
