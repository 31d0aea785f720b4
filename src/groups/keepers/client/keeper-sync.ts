/**
 * Brings a group up to date through keepers: friends who are not in it, and keep a shelf of sealed chains for it.
 * Members do the same for shared data that their app does not open. Pure.
 *
 * A chain is for one replica, and works like a branch on a server that cannot read it. A member reads what came after
 * the last item that it knows, merges it, and adds what is missing. If somebody else was faster, it reads again.
 *
 * A sealed summary says what a chain adds up to, and its mark spares members who have the same from reading anything.
 * Whoever has read everything, and still lacks something that the summary names, puts its own summary there. The next
 * member who sees it adds the difference. So a chain heals after the keeper had no room, lost its disk, or lied.
 *
 * With a new secret, the group gets a new shelf. Members first read the old one to its end, and the new chains begin
 * where the old ones end.
 */
import { concat } from '../../../base/util/concat.ts';
import type { PeerId } from '../../../base/ids.ts';
import { MAX_SUMMARY_BYTES, PART_BYTES } from '../server/wire.ts';
import type { ChainState, KeeperStoreState } from '../server/wire.ts';
import { readItem, writeItem } from './chain.ts';
import { ChainCursors } from './chain-cursors.ts';
import type { KeeperSyncPort } from './keeper-sync-port.ts';
import { unwrap } from '../redaction/replaceable-item.ts';
import {
  backOff,
  chainIn,
  chainOf,
  comesNext,
  hasBegun,
  hasSomething,
  isBehind,
  isExhausted,
  isFinished,
  isPuttable,
  MAX_DELTA_BYTES,
  markDone,
  markIncomplete,
  mayLack,
  nextBackoffMs,
  partsIn,
  remoteStoreOf,
  START,
  stateOf,
  summaryAfter,
  WELL_MS,
} from './store-state.ts';
import type { RemoteChain, ChainJob, ChainCursor, RemoteStore, Upload } from './store-state.ts';
import type { Replica } from '../../sync/anti-entropy.ts';

/** Friends who keep for one group (our choice: one may be away for days). */
const MAX_KEEPERS = 4;
/** Shelves from before new secrets that we still read, for each keeper (our choice: one is usual). */
const MAX_OLD = 4;
/** Twice what a keeper sends at once. */
const MAX_READ_BYTES: number = 2 * 2 ** 20;
/**
 * Each time that so many items were added to a chain, a member looks whether the whole replica is much smaller. Then it
 * takes their place. All three are our choice.
 */
const COMPACT_EVERY = 64;
const MIN_CHAIN_BYTES: number = 64 * 1024;
const MUCH_SMALLER = 4;
/** How long we wait for an answer, and for somebody who is putting a difference in parts, in ms. */
const TIMEOUT_MS = 10_000;
/** A put is answered after 30 s at the latest. */
const PUT_TIMEOUT_MS = 60_000;
/** Ticks that our app waits for members who do not answer, and a new shelf for the old one (our choice). */
const MAX_IDLE = 2;
const MAX_OLD_IDLE = 24;
/** Chains on one shelf that we remember: twice as many as an honest keeper has. */
const MAX_STATES = 1_024;

const NOTHING = new Uint8Array(0);

export class KeeperSync {
  readonly #port: KeeperSyncPort;
  readonly #first: readonly string[];
  readonly #replicas = new Map<string, Replica>();
  #keepers: readonly PeerId[] = [];
  /** By id. */
  readonly #stores = new Map<string, RemoteStore>();
  /** By replica: the last chain that we read. */
  readonly #reading = new Map<string, RemoteChain>();
  readonly #cursors: ChainCursors;

  /**
   * @param first replicas that all others wait for: messages of people whom we do not know yet would be lost
   * @param places of an earlier run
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

  /** The friends who answer and have something of this group: whether they have everything that we have. */
  get keepers(): ReadonlyMap<PeerId, boolean> {
    return new Map(
      this.#inUse.filter(hasSomething).map(({ keeper, chains, states }) => {
        const isWhole = ({ sealed, isDone }: RemoteChain): boolean => isDone && states?.get(sealed.id)?.[4] !== true;
        return [keeper, [...chains.values()].every(isWhole)];
      }),
    );
  }

  /** Those who answer now and are no members, whether they have something or not. */
  get answering(): readonly PeerId[] {
    return this.#inUse.flatMap(({ keeper, states }) => (states ? keeper : []));
  }

  /** The shelves outside the group to which we upload. */
  get #inUse(): readonly RemoteStore[] {
    return [...this.#stores.values()].filter(
      ({ keeper, isInside, isOld }) => !isInside && !isOld && !this.#port.isFormer?.(keeper),
    );
  }

  /** Whether a member has closed a shelf that we take for the current one. Then it has a secret that we lack. */
  get isClosed(): boolean {
    return [...this.#stores.values()].some(({ isClosed, isOld, isInside }) => isClosed && !isOld && !isInside);
  }

  /** Whether something is on its way that members who are online keep for us, or this device itself. */
  get isReading(): boolean {
    return [...this.#stores.values()].some((store) => {
      if (!store.isInside || store.idle > MAX_IDLE) return false;
      if (store.states === undefined)
        return [...this.#replicas.keys()].some((name) => this.#port.wants(store.keeper, name));
      return [...store.chains.values()].some(({ job }) => job !== undefined && job.type !== 'put');
    });
  }

  /** Whether a put of this replica is on its way to that keeper. */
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
  }

  /** Our own shelf gets what it lacks, so that others can have it while this device does not open it. */
  remove(name: string, nowMs: number): void {
    for (const store of this.#stores.values()) {
      const chain = store.chains.get(name);
      if (chain !== undefined && store.keeper === this.#port.our) {
        chain.isLeaving = true;
        this.#advance(store, chain, nowMs, true);
      }
      // The rest of a difference may still have to get there.
      if (chain?.job?.type !== 'put') store.chains.delete(name);
    }
    this.#replicas.delete(name);
  }

  /** Friends and members who may keep for us, best first. Call it again when the secrets of the group have changed. */
  use(keepers: readonly PeerId[], nowMs: number): void {
    this.#keepers = keepers;
    this.#follow(nowMs);
  }

  /**
   * Our user said something. It has to get there before the app ends.
   * @param name of the replica. By default, all of them have to
   */
  hurry(nowMs: number, name?: string): void {
    for (const [store, chain] of this.#all()) {
      if (store.isOld || (name !== undefined && chain.name !== name)) continue;
      Object.assign(chain, { isUrgent: true, isDone: false, isLeaving: name === undefined });
      this.#advance(store, chain, nowMs);
    }
  }

  /** Shared data changed. They go there at the next tick, since more changes may follow. */
  changed(name: string): void {
    for (const [store, chain] of this.#all()) if (chain.name === name && !store.isOld) chain.isDone = false;
  }

  /** Call it every few seconds. What others said goes to the keepers now, unless its author was faster. */
  tick(nowMs: number): void {
    for (const [store, chain] of this.#all()) {
      const { job } = chain;
      // If our clock was set back, the time is far away.
      if (job !== undefined && (nowMs >= job.untilMs || nowMs < job.untilMs - PUT_TIMEOUT_MS)) {
        chain.job = undefined;
        if (job.type === 'put') markIncomplete(chain);
        backOff(chain, nowMs);
      }
      this.#advance(store, chain, nowMs, true);
    }
    for (const store of [...this.#stores.values()]) {
      const isWaitedFor = store.isOld ? this.#successorOf(store)?.states !== undefined : store.states === undefined;
      if (isWaitedFor) store.idle += 1;
      this.#finish(store, nowMs);
    }
    for (const keeper of this.#keepers.filter((one) => this.#port.isFormer?.(one))) {
      const stores = [...this.#stores.values()].filter((store) => store.keeper === keeper);
      if (stores.length > 0 && stores.every(isExhausted)) this.#port.exhausted?.(keeper);
    }
  }

  // What keepers say.

  /** There is a new link to a keeper. It says next what stands on the shelf. */
  linked(id: string): void {
    const store = this.#stores.get(id);
    if (store === undefined) return;
    Object.assign(store, { isFresh: true, idle: 0 });
    if (store.isOld) this.#port.close(store.keeper, id);
  }

  /** The keeper keeps nothing for us. */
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
      // Nobody believes what is said about an old chain from now on.
      if ((tip !== state[1] || mark !== state[2]) && !store.isOld) chain.summary = undefined;
    }
    for (const chain of [...store.chains.values()]) {
      if (chain.read[0] > stateOf(store, chain)[0]) this.#accuse(store, chain, 'lost', nowMs);
      chain.isUrgent ||= isFresh;
      if (isFresh || chain.sealed.id in chains) this.#advance(store, chain, nowMs);
    }
    this.#finish(store, nowMs);
  }

  /** The sealed summary of a chain. */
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
    if (item === undefined || item.content.length < 2 || isTooMuch) return;
    const [part, of] = item.content;
    if (part === 0) chain.parts = [];
    if (part !== chain.parts.length) return;
    chain.parts.push(item.content.subarray(2));
    if (chain.parts.length === of) this.#merge(chain, concat(chain.parts.splice(0)));
  }

  /** There are no more items, or we have to ask again for the rest. @param number of the last one that came */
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
      // It may be there next time. Until then we go on as if we had read everything.
      if (job.tip !== tip) this.#accuse(store, chain, 'changed', nowMs);
      chain.againMs = nowMs + nextBackoffMs(chain, nowMs);
    } else if (!isMore && chain.againMs === 0) chain.againMs = Infinity;
    if (chain.parts.length === 0) this.#cursors.remember(store, chain);
    this.#advanceDependents(store, chain, nowMs);
    this.#finish(store, nowMs);
  }

  /** The answer to a `put`. */
  answered(on: string, id: string, refused: string | undefined, nowMs: number): void {
    const store = this.#stores.get(on);
    const chain = chainOf(store, id);
    const job = chain?.job;
    if (store?.states === undefined || chain === undefined || job?.type !== 'put') return;
    const [last, tip, , bytes, isCut] = stateOf(store, chain);
    if (refused !== undefined) {
      chain.job = undefined;
      markIncomplete(chain);
      if (refused === 'closed') store.isClosed = true;
      // If somebody was faster, we have heard of it by now.
      else if (refused !== 'behind' || tip === job.after) backOff(chain, nowMs);
      this.#advance(store, chain, nowMs);
      return this.#finish(store, nowMs);
    }
    const isLast = job.sent === partsIn(job.bytes);
    chain.read = job.place;
    // We may have heard of the next item already.
    const isNewest = last <= job.place[0];
    const mark = isLast && job.isSure ? this.#markOf(chain, job.summary) : '';
    if (isNewest) store.states.set(id, [...job.place, mark, bytes, isCut]);
    if (!isLast) return this.#putNext(store, chain, job, nowMs);
    Object.assign(chain, { job: undefined, claimed: job.summary });
    if (isNewest) Object.assign(chain, { summary: job.isSure ? job.summary : undefined, isOpen: !job.isSure });
    this.#cursors.remember(store, chain);
    // There may be more by now.
    this.#advanceDependents(store, chain, nowMs);
    this.#finish(store, nowMs);
  }

  #follow(nowMs: number): void {
    const now = new Map<string, RemoteStore>();
    for (const keeper of this.#keepers) {
      const sealed = this.#port.storeAt(keeper);
      if (sealed === undefined) continue;
      now.set(sealed.id, this.#stores.get(sealed.id) ?? remoteStoreOf(keeper, sealed, this.#port.isInside(keeper)));
    }
    for (const [id, store] of [...this.#stores]) {
      if (now.has(id)) store.isOld = false;
      else if (!this.#keepers.includes(store.keeper) || store.isInside) this.#leave(store);
      else if (!store.isOld) this.#retire(store, nowMs);
    }
    for (const [id, store] of now) {
      if (this.#stores.has(id)) continue;
      this.#stores.set(id, store);
      this.#port.follow(store.keeper, id);
    }
    for (const store of [...this.#stores.values()]) {
      this.#fill(store);
      this.#finish(store, nowMs);
    }
  }

  /** The group has a new secret. Whoever does not have it must not change anything. */
  #retire(store: RemoteStore, nowMs: number): void {
    Object.assign(store, { isOld: true, idle: 0 });
    if (store.states !== undefined) this.#port.close(store.keeper, store.sealed.id);
    for (const chain of store.chains.values()) this.#advance(store, chain, nowMs);
    const old = [...this.#stores.values()].filter(({ keeper, isOld }) => isOld && keeper === store.keeper);
    if (old.length > MAX_OLD) this.#leave(old[0]!);
  }

  /** Once an old shelf is read to its end, or does not answer, the new one begins. */
  #finish(store: RemoteStore, nowMs: number): void {
    if (!store.isOld) return;
    const chains = [...store.chains.values()];
    const isRead = store.states !== undefined && chains.every((chain) => isFinished(store, chain));
    if (!isRead && store.idle <= MAX_OLD_IDLE) return;
    const next = this.#successorOf(store);
    this.#leave(store);
    if (next === undefined) return;
    for (const chain of chains) if (isFinished(store, chain)) next.before.set(chain.name, chain.summary);
    for (const chain of [...next.chains.values()]) this.#advance(next, chain, nowMs);
  }

  /** The shelf that takes the place of an old one. */
  #successorOf({ keeper, isOld }: RemoteStore): RemoteStore | undefined {
    return isOld ? [...this.#stores.values()].find((other) => other.keeper === keeper && !other.isOld) : undefined;
  }

  #leave({ keeper, sealed, chains, isInside }: RemoteStore): void {
    this.#stores.delete(sealed.id);
    this.#port.unfollow(keeper, sealed.id);
    // A member comes and goes, and always has the same shelf.
    if (!isInside) for (const chain of chains.values()) this.#cursors.forget(sealed.id, chain.sealed.id);
  }

  /** Begins the chains that the shelf lacks. */
  #fill(store: RemoteStore, names: Iterable<string> = this.#replicas.keys()): void {
    if (store.states === undefined) return;
    for (const name of names) {
      const isWanted = this.#port.wants(store.keeper, name);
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

  /** After a chain is done, also with those that waited for it. */
  #advanceDependents(store: RemoteStore, chain: RemoteChain, nowMs: number): void {
    this.#advance(store, chain, nowMs);
    for (const [other, each] of this.#all())
      if (each !== chain && (each.name === chain.name || (other === store && this.#first.includes(chain.name))))
        this.#advance(other, each, nowMs);
  }

  /**
   * Does the next thing that there is to do for a chain, if it is free.
   * @param isDue what others said may go there now. What our user waits for always may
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
    const isSame = mark !== '' && mark === this.#markOf(chain, ours);
    const isRead = !isBehind(store, chain) || (isSame && chain.againMs !== 0);
    // What the keeper got is often on its way to us, too.
    if (!isDue && !(isRead && isSame)) return;
    if (!isRead && !this.#maySkipReading(store, chain, replica, nowMs)) return;
    if (isBehind(store, chain)) {
      chain.read = [last, tip];
      this.#cursors.remember(store, chain);
    }
    if (isSame) return markDone(chain, ours);
    this.#begin(store, chain);
    if (chain.summary === undefined) return this.#ask(store, chain, nowMs);
    this.#add(store, chain, replica, ours, nowMs);
  }

  /** A chain without items begins where the one on the old shelf ends. Only once: the keeper may lose everything. */
  #begin(store: RemoteStore, chain: RemoteChain): void {
    if (hasBegun(stateOf(store, chain))) store.before.delete(chain.name);
    else chain.summary = store.before.get(chain.name) ?? null;
  }

  /** Reads the next items, unless we have it all from members. @returns whether that is so */
  #maySkipReading(store: RemoteStore, chain: RemoteChain, replica: Replica, nowMs: number): boolean {
    const isNew = chain.read === START && chain.againMs !== 0 && stateOf(store, chain)[0] > 0;
    if (isNew && chain.summary === undefined) this.#ask(store, chain, nowMs);
    else if (!isNew || chain.isOpen || mayLack(replica, chain.summary)) this.#read(store, chain, nowMs);
    else return true;
    return false;
  }

  #isBusy(store: RemoteStore, chain: RemoteChain, nowMs: number): boolean {
    if (store.states === undefined || chain.job !== undefined || nowMs < chain.restUntilMs) return true;
    // The new chain begins where the old one ends.
    if (!store.isOld && [...this.#stores.values()].some((old) => old.isOld && old.keeper === store.keeper)) return true;
    const [, tip, mark] = stateOf(store, chain);
    // Somebody is putting a difference in parts, and the next one comes soon. If not, we go on without it.
    if (tip !== '' && mark === '' && nowMs < chain.changedMs + TIMEOUT_MS && nowMs >= chain.changedMs) return true;
    // The same may come from another keeper.
    if (this.#reading.get(chain.name)?.job?.type === 'read') return true;
    if (this.#first.includes(chain.name)) return false;
    return this.#first.some((name) => {
      const first = store.chains.get(name);
      return first !== undefined && nowMs >= first.restUntilMs && (first.job !== undefined || isBehind(store, first));
    });
  }

  #ask(store: RemoteStore, chain: RemoteChain, nowMs: number): void {
    chain.job = { type: 'ask', untilMs: nowMs + TIMEOUT_MS };
    this.#port.ask(store.keeper, store.sealed.id, chain.sealed.id);
  }

  #read(store: RemoteStore, chain: RemoteChain, nowMs: number): void {
    const [last] = stateOf(store, chain);
    // The keeper went back in time, and others have gone on from there.
    if (chain.read[0] >= last) chain.read = START;
    const [after, tip] = chain.read;
    if (after === 0) Object.assign(chain, { parts: [], isBroken: false });
    this.#reading.set(chain.name, chain);
    chain.job = { type: 'read', untilMs: nowMs + TIMEOUT_MS, after, tip, bytes: 0 };
    this.#port.read(store.keeper, store.sealed.id, chain.sealed.id, after);
  }

  /** We have read everything. Adds what the chain lacks, and says what it adds up to. */
  #add(store: RemoteStore, chain: RemoteChain, replica: Replica, ours: unknown, nowMs: number): void {
    if (!this.#isForOthers(store, chain)) return markDone(chain);
    const { summary, claimed, isOpen } = chain;
    const delta = replica.missing(summary, MAX_DELTA_BYTES);
    // If something was wrong, we may lack more than the chain does. Then nobody may believe our summary.
    const isSure = chain.againMs === Infinity || chain.faults > 1;
    // A chain that goes on from an old one has to say so.
    const isFirst = summary !== null && !hasBegun(stateOf(store, chain));
    const hasChanges = delta !== undefined || isFirst || (isSure && (isOpen || replica.lacks(summary)));
    if (!hasChanges) return markDone(chain);
    if (store.isClosed || !this.#mayPut(store)) return markIncomplete(chain);
    const bytes = delta ?? NOTHING;
    // As a rule the keeper still has what we added last.
    const isKnown = claimed === undefined || claimed === summary;
    const unclaimed = isKnown ? bytes : (replica.missing(claimed, MAX_DELTA_BYTES) ?? NOTHING);
    if (!isSure && unclaimed.length === 0) return;
    if (unclaimed.length < bytes.length) {
      // The keeper lost what we put there, or says so. Or somebody lacks it.
      chain.claimed = undefined;
      markIncomplete(chain);
      return backOff(chain, nowMs);
    }
    const after = summaryAfter(replica, summary, bytes, ours);
    const whole = this.#wholeFor(store, chain, replica);
    const job: ChainJob = {
      type: 'put',
      untilMs: 0,
      bytes: whole ?? bytes,
      summary: after,
      isSure,
      isWhole: whole !== undefined,
      sent: 0,
      after: '',
      place: START,
    };
    if (!isPuttable(job)) return markIncomplete(chain);
    this.#putNext(store, chain, job, nowMs);
  }

  /** Nobody needs our own shelf for what this device has open. */
  #isForOthers({ isOld, keeper }: RemoteStore, { isLeaving }: RemoteChain): boolean {
    return !isOld && !this.#port.isFormer?.(keeper) && (isLeaving || keeper !== this.#port.our);
  }

  /** The whole replica, if it should take the place of many differences now. */
  #wholeFor(store: RemoteStore, chain: RemoteChain, replica: Replica): Uint8Array | undefined {
    const [last, , , bytes] = stateOf(store, chain);
    if (last % COMPACT_EVERY !== 0 || bytes < MIN_CHAIN_BYTES || chain.againMs !== Infinity) return undefined;
    const whole = replica.missing(null, MAX_DELTA_BYTES);
    // A difference of nearly that size may be a first part.
    const isSmall = whole !== undefined && whole.length < MAX_DELTA_BYTES / 2 && whole.length * MUCH_SMALLER < bytes;
    return isSmall ? whole : undefined;
  }

  #putNext(store: RemoteStore, chain: RemoteChain, job: Extract<ChainJob, { type: 'put' }>, nowMs: number): void {
    const { bytes, summary, isSure, isWhole, sent } = job;
    const [last, after] = sent === 0 ? stateOf(store, chain) : job.place;
    const of = partsIn(bytes);
    const isLast = sent + 1 === of;
    const part = bytes.subarray(sent * PART_BYTES, (sent + 1) * PART_BYTES);
    const content = concat([Uint8Array.of(sent, of), part]);
    // Without a difference, only the summary changes.
    const isEmpty = bytes.length === 0;
    const plain = writeItem({ before: after || undefined, isWhole, content });
    const item = isEmpty
      ? NOTHING
      : this.#seal(store, chain, plain, { number: last + 1, part: sent, parts: of, delta: bytes });
    const cursor: ChainCursor = isEmpty ? [last, after] : [last + 1, this.#port.hashOf(item)];
    const hasSummary = isLast && isSure;
    const sealed = hasSummary ? chain.sealed.seal(this.#port.encode([cursor[1], summary])) : NOTHING;
    if (sealed.length > MAX_SUMMARY_BYTES) return markIncomplete(chain);
    Object.assign(job, { sent: sent + 1, after, place: cursor, untilMs: nowMs + PUT_TIMEOUT_MS });
    chain.job = job;
    this.#port.put(store.keeper, {
      shelf: store.sealed.id,
      chain: chain.sealed.id,
      after,
      item,
      summary: sealed,
      mark: hasSummary ? this.#markOf(chain, summary) : '',
      whole: isLast && isWhole ? of : 0,
    });
  }

  #seal(
    store: RemoteStore,
    chain: RemoteChain,
    item: Uint8Array,
    where: Omit<Upload, 'keeper' | 'shelf' | 'chain'>,
  ): Uint8Array {
    const upload = { ...where, keeper: store.keeper, shelf: store.sealed.id, chain: chain.sealed };
    return this.#port.sealErasable?.(chain.name, item, upload) ?? chain.sealed.seal(item);
  }

  /** We do not ask more friends than necessary, and prefer those who keep for the group already. */
  #mayPut(store: RemoteStore): boolean {
    return (
      hasSomething(store) || (this.#port.mayBegin(store.keeper) && (store.isInside || this.keepers.size < MAX_KEEPERS))
    );
  }

  /** Without room, or after a month, an honest keeper drops things, too. It says so. */
  #accuse(store: RemoteStore, chain: RemoteChain, what: 'lost' | 'changed', nowMs: number): void {
    const [, , , , isCut] = stateOf(store, chain);
    if (store.isInside || isCut || nowMs < store.accusedMs + WELL_MS) return;
    store.accusedMs = nowMs;
    this.#port.accuse(store.keeper, what);
  }

  #markOf(chain: RemoteChain, summary: unknown): string {
    // A replica may remember its summary.
    if (chain.marked?.summary !== summary)
      chain.marked = { summary, mark: chain.sealed.mark(this.#port.encode(summary)) };
    return chain.marked!.mark;
  }

  #merge(chain: RemoteChain, bytes: Uint8Array): void {
    try {
      if (this.#replicas.get(chain.name)?.merge(bytes) === true) this.#port.merged();
    } catch {
      // A member put garbage there.
      chain.isBroken = true;
    }
  }
}
