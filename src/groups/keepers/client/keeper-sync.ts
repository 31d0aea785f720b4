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
import { backoff } from '../../../base/util/backoff.ts';
import { concat } from '../../../base/util/concat.ts';
import type { PeerId } from '../../../base/ids.ts';
import { MAX_SUMMARY_BYTES, PART_BYTES } from '../server/wire.ts';
import type { ChainState, KeeperStoreState } from '../server/wire.ts';
import { readItem, writeItem } from './chain.ts';
import type { KeeperSyncPort } from './keeper-sync-port.ts';
import { unwrap } from '../redaction/replaceable-item.ts';
import {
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
  mayLack,
  partsIn,
  remoteStoreOf,
  START,
  stateOf,
  summaryAfter,
} from './store-state.ts';
import type { RemoteChain, ChainJob, ChainCursor, RemoteStore, Upload } from './store-state.ts';
import type { Replica } from '../../sync/anti-entropy.ts';

/** Friends who keep for one group (our choice: one may be away for days). */
const MAX_KEEPERS = 4;
/** Shelves from before new secrets that we still read, for each keeper (our choice: one is usual). */
const MAX_OLD = 4;
/** Places that we remember (our choice: those of 500 documents at 8 members). */
const MAX_CURSORS = 4_096;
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
/** How long a chain rests in which something was wrong, in ms. It doubles each time, until all was well for an hour. */
const REST_MS = 1_000;
const MAX_REST_MS: number = 24 * 60 * 60 * 1000;
const WELL_MS: number = 60 * 60 * 1000;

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
  /** Where we are in each chain, by {@link cursorKey}. `undefined`: something was wrong. */
  readonly #cursors: Map<string, ChainCursor | undefined>;

  /**
   * @param first replicas that all others wait for: messages of people whom we do not know yet would be lost
   * @param places of an earlier run
   */
  constructor(
    port: KeeperSyncPort,
    first: readonly string[],
    places: ReadonlyMap<string, ChainCursor | undefined> = new Map(),
  ) {
    this.#port = port;
    this.#first = first;
    this.#cursors = new Map(places);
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
    return [...this.#stores.values()].some((shelf) => {
      if (!shelf.isInside || shelf.idle > MAX_IDLE) return false;
      if (shelf.states === undefined)
        return [...this.#replicas.keys()].some((name) => this.#port.wants(shelf.keeper, name));
      return [...shelf.chains.values()].some(({ job }) => job !== undefined && job.type !== 'put');
    });
  }

  /** Whether a put of this replica is on its way to that keeper. */
  isPutting(keeper: PeerId, name: string): boolean {
    return [...this.#stores.values()].some((one) => one.keeper === keeper && one.chains.get(name)?.job?.type === 'put');
  }

  add(name: string, replica: Replica): void {
    this.#replicas.set(name, replica);
    for (const shelf of this.#stores.values()) {
      this.#fill(shelf, [name]);
      const chain = shelf.chains.get(name);
      if (chain !== undefined) chain.isLeaving = false;
    }
  }

  /** Our own shelf gets what it lacks, so that others can have it while this device does not open it. */
  remove(name: string, nowMs: number): void {
    for (const shelf of this.#stores.values()) {
      const chain = shelf.chains.get(name);
      if (chain !== undefined && shelf.keeper === this.#port.our) {
        chain.isLeaving = true;
        this.#advance(shelf, chain, nowMs, true);
      }
      // The rest of a difference may still have to get there.
      if (chain?.job?.type !== 'put') shelf.chains.delete(name);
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
    for (const [shelf, chain] of this.#all()) {
      if (shelf.isOld || (name !== undefined && chain.name !== name)) continue;
      Object.assign(chain, { isUrgent: true, isDone: false, isLeaving: name === undefined });
      this.#advance(shelf, chain, nowMs);
    }
  }

  /** Shared data changed. They go there at the next tick, since more changes may follow. */
  changed(name: string): void {
    for (const [shelf, chain] of this.#all()) if (chain.name === name && !shelf.isOld) chain.isDone = false;
  }

  /** Call it every few seconds. What others said goes to the keepers now, unless its author was faster. */
  tick(nowMs: number): void {
    for (const [shelf, chain] of this.#all()) {
      const { job } = chain;
      // If our clock was set back, the time is far away.
      if (job !== undefined && (nowMs >= job.untilMs || nowMs < job.untilMs - PUT_TIMEOUT_MS)) {
        chain.job = undefined;
        if (job.type === 'put') this.#missed(chain);
        this.#rest(chain, nowMs);
      }
      this.#advance(shelf, chain, nowMs, true);
    }
    for (const shelf of [...this.#stores.values()]) {
      const isWaitedFor = shelf.isOld ? this.#successorOf(shelf)?.states !== undefined : shelf.states === undefined;
      if (isWaitedFor) shelf.idle += 1;
      this.#finish(shelf, nowMs);
    }
    for (const keeper of this.#keepers.filter((one) => this.#port.isFormer?.(one))) {
      const shelves = [...this.#stores.values()].filter((shelf) => shelf.keeper === keeper);
      if (shelves.length > 0 && shelves.every(isExhausted)) this.#port.exhausted?.(keeper);
    }
  }

  // What keepers say.

  /** There is a new link to a keeper. It says next what stands on the shelf. */
  linked(id: string): void {
    const shelf = this.#stores.get(id);
    if (shelf === undefined) return;
    Object.assign(shelf, { isFresh: true, idle: 0 });
    if (shelf.isOld) this.#port.close(shelf.keeper, id);
  }

  /** The keeper keeps nothing for us. */
  refused(id: string): void {
    const shelf = this.#stores.get(id);
    if (shelf !== undefined) shelf.idle = Infinity;
  }

  lost(id: string): void {
    const shelf = this.#stores.get(id);
    if (shelf === undefined) return;
    shelf.states = undefined;
    for (const chain of shelf.chains.values()) Object.assign(chain, { job: undefined, parts: [], summary: undefined });
  }

  receivedState(id: string, { isClosed, chains }: KeeperStoreState, nowMs: number): void {
    const shelf = this.#stores.get(id);
    if (shelf === undefined) return;
    shelf.isClosed = isClosed;
    const { isFresh, states = new Map<string, ChainState>() } = shelf;
    Object.assign(shelf, { isFresh: false, states });
    if (isFresh) {
      states.clear();
      this.#fill(shelf);
    }
    for (const [name, state] of Object.entries(chains)) {
      const [, tip, mark] = stateOf(shelf, { sealed: { id: name } });
      if (states.size < MAX_STATES || states.has(name)) states.set(name, state);
      const chain = chainOf(shelf, name);
      if (chain === undefined) continue;
      if (tip !== state[1]) chain.changedMs = isFresh ? -Infinity : nowMs;
      // Nobody believes what is said about an old chain from now on.
      if ((tip !== state[1] || mark !== state[2]) && !shelf.isOld) chain.summary = undefined;
    }
    for (const chain of [...shelf.chains.values()]) {
      if (chain.read[0] > stateOf(shelf, chain)[0]) this.#accuse(shelf, chain, 'lost', nowMs);
      chain.isUrgent ||= isFresh;
      if (isFresh || chain.sealed.id in chains) this.#advance(shelf, chain, nowMs);
    }
    this.#finish(shelf, nowMs);
  }

  /** The sealed summary of a chain. */
  summarized(on: string, id: string, sealed: Uint8Array, nowMs: number): void {
    const shelf = this.#stores.get(on);
    const chain = chainOf(shelf, id);
    if (shelf === undefined || chain?.job?.type !== 'ask') return;
    const content = chain.sealed.open(sealed);
    const list = content && this.#port.decode(content);
    const [of, summary = null] = Array.isArray(list) ? (list as readonly unknown[]) : [];
    Object.assign(chain, { job: undefined, summary, isOpen: of !== stateOf(shelf, chain)[1] });
    this.#advance(shelf, chain, nowMs, true);
    this.#finish(shelf, nowMs);
  }

  item(on: string, id: string, bytes: Uint8Array, nowMs: number): void {
    const shelf = this.#stores.get(on);
    const chain = chainOf(shelf, id);
    const job = chain?.job;
    if (shelf === undefined || chain === undefined || job?.type !== 'read') return;
    const content = chain.sealed.open(bytes);
    const opened = content && unwrap(content);
    const item = opened && readItem(opened.item);
    const isNext = item !== undefined && comesNext(item, job);
    if (!isNext) this.#accuse(shelf, chain, 'changed', nowMs);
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
    const shelf = this.#stores.get(on);
    const chain = chainOf(shelf, id);
    const job = chain?.job;
    if (shelf?.states === undefined || chain === undefined || job?.type !== 'read') return;
    chain.job = undefined;
    shelf.idle = 0;
    const [last, tip] = stateOf(shelf, chain);
    const isMore = job.after < number && number < last;
    chain.read = isMore ? [number, job.tip] : [last, tip];
    if (!isMore && (chain.isBroken || job.tip !== tip)) {
      // It may be there next time. Until then we go on as if we had read everything.
      if (job.tip !== tip) this.#accuse(shelf, chain, 'changed', nowMs);
      chain.againMs = nowMs + this.#restMs(chain, nowMs);
    } else if (!isMore && chain.againMs === 0) chain.againMs = Infinity;
    if (chain.parts.length === 0) this.#remember(shelf, chain);
    this.#advanceDependents(shelf, chain, nowMs);
    this.#finish(shelf, nowMs);
  }

  /** The answer to a `put`. */
  answered(on: string, id: string, refused: string | undefined, nowMs: number): void {
    const shelf = this.#stores.get(on);
    const chain = chainOf(shelf, id);
    const job = chain?.job;
    if (shelf?.states === undefined || chain === undefined || job?.type !== 'put') return;
    const [last, tip, , bytes, isCut] = stateOf(shelf, chain);
    if (refused !== undefined) {
      chain.job = undefined;
      this.#missed(chain);
      if (refused === 'closed') shelf.isClosed = true;
      // If somebody was faster, we have heard of it by now.
      else if (refused !== 'behind' || tip === job.after) this.#rest(chain, nowMs);
      this.#advance(shelf, chain, nowMs);
      return this.#finish(shelf, nowMs);
    }
    const isLast = job.sent === partsIn(job.bytes);
    chain.read = job.place;
    // We may have heard of the next item already.
    const isNewest = last <= job.place[0];
    const mark = isLast && job.isSure ? this.#markOf(chain, job.summary) : '';
    if (isNewest) shelf.states.set(id, [...job.place, mark, bytes, isCut]);
    if (!isLast) return this.#putNext(shelf, chain, job, nowMs);
    Object.assign(chain, { job: undefined, claimed: job.summary });
    if (isNewest) Object.assign(chain, { summary: job.isSure ? job.summary : undefined, isOpen: !job.isSure });
    this.#remember(shelf, chain);
    // There may be more by now.
    this.#advanceDependents(shelf, chain, nowMs);
    this.#finish(shelf, nowMs);
  }

  #follow(nowMs: number): void {
    const now = new Map<string, RemoteStore>();
    for (const keeper of this.#keepers) {
      const sealed = this.#port.storeAt(keeper);
      if (sealed === undefined) continue;
      now.set(sealed.id, this.#stores.get(sealed.id) ?? remoteStoreOf(keeper, sealed, this.#port.isInside(keeper)));
    }
    for (const [id, shelf] of [...this.#stores]) {
      if (now.has(id)) shelf.isOld = false;
      else if (!this.#keepers.includes(shelf.keeper) || shelf.isInside) this.#leave(shelf);
      else if (!shelf.isOld) this.#retire(shelf, nowMs);
    }
    for (const [id, shelf] of now) {
      if (this.#stores.has(id)) continue;
      this.#stores.set(id, shelf);
      this.#port.follow(shelf.keeper, id);
    }
    for (const shelf of [...this.#stores.values()]) {
      this.#fill(shelf);
      this.#finish(shelf, nowMs);
    }
  }

  /** The group has a new secret. Whoever does not have it must not change anything. */
  #retire(shelf: RemoteStore, nowMs: number): void {
    Object.assign(shelf, { isOld: true, idle: 0 });
    if (shelf.states !== undefined) this.#port.close(shelf.keeper, shelf.sealed.id);
    for (const chain of shelf.chains.values()) this.#advance(shelf, chain, nowMs);
    const old = [...this.#stores.values()].filter(({ keeper, isOld }) => isOld && keeper === shelf.keeper);
    if (old.length > MAX_OLD) this.#leave(old[0]!);
  }

  /** Once an old shelf is read to its end, or does not answer, the new one begins. */
  #finish(shelf: RemoteStore, nowMs: number): void {
    if (!shelf.isOld) return;
    const chains = [...shelf.chains.values()];
    const isRead = shelf.states !== undefined && chains.every((chain) => isFinished(shelf, chain));
    if (!isRead && shelf.idle <= MAX_OLD_IDLE) return;
    const next = this.#successorOf(shelf);
    this.#leave(shelf);
    if (next === undefined) return;
    for (const chain of chains) if (isFinished(shelf, chain)) next.before.set(chain.name, chain.summary);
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
    if (!isInside) for (const chain of chains.values()) this.#forget(cursorKey(sealed.id, chain.sealed.id));
  }

  /** Begins the chains that the shelf lacks. */
  #fill(shelf: RemoteStore, names: Iterable<string> = this.#replicas.keys()): void {
    if (shelf.states === undefined) return;
    for (const name of names) {
      const isWanted = this.#port.wants(shelf.keeper, name);
      if (isWanted === shelf.chains.has(name)) continue;
      if (!isWanted) shelf.chains.delete(name);
      else {
        const sealed = shelf.sealed.chain(name);
        const key = cursorKey(shelf.sealed.id, sealed.id);
        const place = this.#cursors.get(key);
        shelf.chains.set(name, chainIn(sealed, name, place ?? START, this.#cursors.has(key) && place === undefined));
      }
    }
  }

  *#all(): Iterable<readonly [RemoteStore, RemoteChain]> {
    for (const shelf of this.#stores.values()) for (const chain of shelf.chains.values()) yield [shelf, chain];
  }

  /** After a chain is done, also with those that waited for it. */
  #advanceDependents(shelf: RemoteStore, chain: RemoteChain, nowMs: number): void {
    this.#advance(shelf, chain, nowMs);
    for (const [other, each] of this.#all())
      if (each !== chain && (each.name === chain.name || (other === shelf && this.#first.includes(chain.name))))
        this.#advance(other, each, nowMs);
  }

  /**
   * Does the next thing that there is to do for a chain, if it is free.
   * @param isDue what others said may go there now. What our user waits for always may
   */
  #advance(
    shelf: RemoteStore,
    chain: RemoteChain,
    nowMs: number,
    isDue: boolean = chain.isUrgent || shelf.isOld,
  ): void {
    const replica = this.#replicas.get(chain.name);
    if (replica === undefined && chain.job === undefined) shelf.chains.delete(chain.name);
    if (replica === undefined || this.#isBusy(shelf, chain, nowMs)) return;
    const [last, tip, mark] = stateOf(shelf, chain);
    const ours = replica.summary() ?? null;
    if (nowMs >= chain.againMs) Object.assign(chain, { read: START, againMs: 0, isBroken: false });
    const isSame = mark !== '' && mark === this.#markOf(chain, ours);
    const isRead = !isBehind(shelf, chain) || (isSame && chain.againMs !== 0);
    // What the keeper got is often on its way to us, too.
    if (!isDue && !(isRead && isSame)) return;
    if (!isRead && !this.#maySkipReading(shelf, chain, replica, nowMs)) return;
    if (isBehind(shelf, chain)) {
      chain.read = [last, tip];
      this.#remember(shelf, chain);
    }
    if (isSame) return this.#reached(chain, ours);
    this.#begin(shelf, chain);
    if (chain.summary === undefined) return this.#ask(shelf, chain, nowMs);
    this.#add(shelf, chain, replica, ours, nowMs);
  }

  /** A chain without items begins where the one on the old shelf ends. Only once: the keeper may lose everything. */
  #begin(shelf: RemoteStore, chain: RemoteChain): void {
    if (hasBegun(stateOf(shelf, chain))) shelf.before.delete(chain.name);
    else chain.summary = shelf.before.get(chain.name) ?? null;
  }

  /** Reads the next items, unless we have it all from members. @returns whether that is so */
  #maySkipReading(shelf: RemoteStore, chain: RemoteChain, replica: Replica, nowMs: number): boolean {
    const isNew = chain.read === START && chain.againMs !== 0 && stateOf(shelf, chain)[0] > 0;
    if (isNew && chain.summary === undefined) this.#ask(shelf, chain, nowMs);
    else if (!isNew || chain.isOpen || mayLack(replica, chain.summary)) this.#read(shelf, chain, nowMs);
    else return true;
    return false;
  }

  #isBusy(shelf: RemoteStore, chain: RemoteChain, nowMs: number): boolean {
    if (shelf.states === undefined || chain.job !== undefined || nowMs < chain.restUntilMs) return true;
    // The new chain begins where the old one ends.
    if (!shelf.isOld && [...this.#stores.values()].some((old) => old.isOld && old.keeper === shelf.keeper)) return true;
    const [, tip, mark] = stateOf(shelf, chain);
    // Somebody is putting a difference in parts, and the next one comes soon. If not, we go on without it.
    if (tip !== '' && mark === '' && nowMs < chain.changedMs + TIMEOUT_MS && nowMs >= chain.changedMs) return true;
    // The same may come from another keeper.
    if (this.#reading.get(chain.name)?.job?.type === 'read') return true;
    if (this.#first.includes(chain.name)) return false;
    return this.#first.some((name) => {
      const first = shelf.chains.get(name);
      return first !== undefined && nowMs >= first.restUntilMs && (first.job !== undefined || isBehind(shelf, first));
    });
  }

  #ask(shelf: RemoteStore, chain: RemoteChain, nowMs: number): void {
    chain.job = { type: 'ask', untilMs: nowMs + TIMEOUT_MS };
    this.#port.ask(shelf.keeper, shelf.sealed.id, chain.sealed.id);
  }

  #read(shelf: RemoteStore, chain: RemoteChain, nowMs: number): void {
    const [last] = stateOf(shelf, chain);
    // The keeper went back in time, and others have gone on from there.
    if (chain.read[0] >= last) chain.read = START;
    const [after, tip] = chain.read;
    if (after === 0) Object.assign(chain, { parts: [], isBroken: false });
    this.#reading.set(chain.name, chain);
    chain.job = { type: 'read', untilMs: nowMs + TIMEOUT_MS, after, tip, bytes: 0 };
    this.#port.read(shelf.keeper, shelf.sealed.id, chain.sealed.id, after);
  }

  /** We have read everything. Adds what the chain lacks, and says what it adds up to. */
  #add(shelf: RemoteStore, chain: RemoteChain, replica: Replica, ours: unknown, nowMs: number): void {
    if (!this.#isForOthers(shelf, chain)) return this.#reached(chain);
    const { summary, claimed, isOpen } = chain;
    const difference = replica.missing(summary, MAX_DELTA_BYTES);
    // If something was wrong, we may lack more than the chain does. Then nobody may believe our summary.
    const isSure = chain.againMs === Infinity || chain.faults > 1;
    // A chain that goes on from an old one has to say so.
    const isFirst = summary !== null && !hasBegun(stateOf(shelf, chain));
    const isNews = difference !== undefined || isFirst || (isSure && (isOpen || replica.lacks(summary)));
    if (!isNews) return this.#reached(chain);
    if (shelf.isClosed || !this.#mayPut(shelf)) return this.#missed(chain);
    const bytes = difference ?? NOTHING;
    // As a rule the keeper still has what we added last.
    const isKnown = claimed === undefined || claimed === summary;
    const news = isKnown ? bytes : (replica.missing(claimed, MAX_DELTA_BYTES) ?? NOTHING);
    if (!isSure && news.length === 0) return;
    if (news.length < bytes.length) {
      // The keeper lost what we put there, or says so. Or somebody lacks it.
      chain.claimed = undefined;
      this.#missed(chain);
      return this.#rest(chain, nowMs);
    }
    const after = summaryAfter(replica, summary, bytes, ours);
    const whole = this.#wholeFor(shelf, chain, replica);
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
    if (!isPuttable(job)) return this.#missed(chain);
    this.#putNext(shelf, chain, job, nowMs);
  }

  /** Nobody needs our own shelf for what this device has open. */
  #isForOthers({ isOld, keeper }: RemoteStore, { isLeaving }: RemoteChain): boolean {
    return !isOld && !this.#port.isFormer?.(keeper) && (isLeaving || keeper !== this.#port.our);
  }

  /** The whole replica, if it should take the place of many differences now. */
  #wholeFor(shelf: RemoteStore, chain: RemoteChain, replica: Replica): Uint8Array | undefined {
    const [last, , , bytes] = stateOf(shelf, chain);
    if (last % COMPACT_EVERY !== 0 || bytes < MIN_CHAIN_BYTES || chain.againMs !== Infinity) return undefined;
    const whole = replica.missing(null, MAX_DELTA_BYTES);
    // A difference of nearly that size may be a first part.
    const isSmall = whole !== undefined && whole.length < MAX_DELTA_BYTES / 2 && whole.length * MUCH_SMALLER < bytes;
    return isSmall ? whole : undefined;
  }

  #putNext(shelf: RemoteStore, chain: RemoteChain, job: Extract<ChainJob, { type: 'put' }>, nowMs: number): void {
    const { bytes, summary, isSure, isWhole, sent } = job;
    const [last, after] = sent === 0 ? stateOf(shelf, chain) : job.place;
    const of = partsIn(bytes);
    const isLast = sent + 1 === of;
    const part = bytes.subarray(sent * PART_BYTES, (sent + 1) * PART_BYTES);
    const content = concat([Uint8Array.of(sent, of), part]);
    // Without a difference, only the summary changes.
    const isEmpty = bytes.length === 0;
    const plain = writeItem({ before: after || undefined, isWhole, content });
    const item = isEmpty
      ? NOTHING
      : this.#seal(shelf, chain, plain, { number: last + 1, part: sent, parts: of, delta: bytes });
    const place: ChainCursor = isEmpty ? [last, after] : [last + 1, this.#port.hashOf(item)];
    const isSaid = isLast && isSure;
    const sealed = isSaid ? chain.sealed.seal(this.#port.encode([place[1], summary])) : NOTHING;
    if (sealed.length > MAX_SUMMARY_BYTES) return this.#missed(chain);
    Object.assign(job, { sent: sent + 1, after, place, untilMs: nowMs + PUT_TIMEOUT_MS });
    chain.job = job;
    this.#port.put(shelf.keeper, {
      shelf: shelf.sealed.id,
      chain: chain.sealed.id,
      after,
      item,
      summary: sealed,
      mark: isSaid ? this.#markOf(chain, summary) : '',
      whole: isLast && isWhole ? of : 0,
    });
  }

  #seal(
    shelf: RemoteStore,
    chain: RemoteChain,
    item: Uint8Array,
    where: Omit<Upload, 'keeper' | 'shelf' | 'chain'>,
  ): Uint8Array {
    const upload = { ...where, keeper: shelf.keeper, shelf: shelf.sealed.id, chain: chain.sealed };
    return this.#port.sealErasable?.(chain.name, item, upload) ?? chain.sealed.seal(item);
  }

  #reached(chain: RemoteChain, summary: unknown = chain.summary): void {
    Object.assign(chain, { summary, isOpen: false, isUrgent: false, isDone: true });
  }

  /** The keeper lacks something that we have, whoever wrote it, and does not get it now. */
  #missed(chain: RemoteChain): void {
    chain.isDone = false;
  }

  /** We do not ask more friends than necessary, and prefer those who keep for the group already. */
  #mayPut(shelf: RemoteStore): boolean {
    return (
      hasSomething(shelf) || (this.#port.mayBegin(shelf.keeper) && (shelf.isInside || this.keepers.size < MAX_KEEPERS))
    );
  }

  #remember({ sealed }: RemoteStore, chain: RemoteChain): void {
    const key = cursorKey(sealed.id, chain.sealed.id);
    const place = chain.againMs === Infinity ? chain.read : undefined;
    // A Map keeps the order in which keys were added.
    this.#cursors.delete(key);
    this.#cursors.set(key, place);
    this.#port.remember(key, place);
    const [oldest] = this.#cursors.keys();
    if (this.#cursors.size > MAX_CURSORS) this.#forget(oldest!);
  }

  #forget(key: string): void {
    if (this.#cursors.delete(key)) this.#port.forget(key);
  }

  /** Without room, or after a month, an honest keeper drops things, too. It says so. */
  #accuse(shelf: RemoteStore, chain: RemoteChain, what: 'lost' | 'changed', nowMs: number): void {
    const [, , , , isCut] = stateOf(shelf, chain);
    if (shelf.isInside || isCut || nowMs < shelf.accusedMs + WELL_MS) return;
    shelf.accusedMs = nowMs;
    this.#port.accuse(shelf.keeper, what);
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

  #rest(chain: RemoteChain, nowMs: number): void {
    chain.restUntilMs = nowMs + this.#restMs(chain, nowMs);
  }

  #restMs(chain: RemoteChain, nowMs: number): number {
    chain.faults = nowMs > chain.faultMs + WELL_MS ? 1 : chain.faults + 1;
    chain.faultMs = nowMs;
    return backoff(REST_MS, chain.faults, MAX_REST_MS);
  }
}

/** Names the place in a chain that a member remembers. */
function cursorKey(shelf: string, chain: string): string {
  return `${shelf}/${chain}`;
}
