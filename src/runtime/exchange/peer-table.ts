/**
 * The peers of one app. Gives each peer an index (its column) in the rumor table's matrix of which peer has which
 * rumor, and finds the rumors that peers are still missing. Sans-I/O.
 */
import { OWN_DEVICES } from '../../base/address-book.ts';
import type { ConfirmedTime } from '../../base/confirmed-time.ts';
import { PeerProgress, type Peer } from './peer.ts';
import { asReader, encodeNames } from './reader-names.ts';
import type { Readers } from './rumor-readers.ts';
import { RECENT_SECONDS } from '../../base/delivery-order.ts';
import { msOfAge } from './rumor-age.ts';
import { Forwarding, type RumorTable } from './rumor-table.ts';

/** An anonymous `RumorTable.source`: this node or a pal. Under proxy passing, the sender could reveal the author. */
export const FRIEND = 0xfffe;
/** An anonymous `source` of a rumor: a peer that is no pal, or no longer known. */
export const STRANGER = 0xffff;

/** The id of the peer that stands for this node's outbox. It is no canonical key, and no likely placeholder. */
export const OUTBOX: string = 'f0'.padEnd(64, 'f');

/** A rumor is retained for offline pals for seven days. */
export const RETENTION_SECONDS: number = 7 * 24 * 3_600;
/** One that the outbox has yet to take is retained as long as it would have stayed there. */
const OUTBOX_RETENTION_SECONDS = 30 * 24 * 3_600;

/** Whose device a peer is, at the time of the question. */
export interface PeoplePort {
  /** The id of the device's owner, if that is known. */
  personOf?(id: string): string | undefined;
  /** Whether the device is or was one of the user's. */
  isOwn?(id: string): boolean;
  /** Whether the app offers this rumor to each new subscriber anyway. */
  catchesUp?(id: Uint8Array): boolean;
}

export class PeerTable {
  /** Whether a pal reads this node's outbox, and so finds its own gaps there. */
  readsOutbox: (id: string) => boolean = () => false;
  /** The body of an Inherited record, if this subscriber must be sent one now. */
  takeInherited: ((pal: Peer) => Uint8Array | undefined) | undefined;
  readonly #rumors: RumorTable<unknown>;
  readonly #people: PeoplePort;
  /** Peers by column. A pal retains its column while it is offline. */
  readonly #byColumn: (Peer | undefined)[] = [];
  readonly #byId = new Map<string, Peer>();
  /** The last result of {@link namesOf}, which successive rumors share. */
  #named: { readonly peers: readonly Peer[]; readonly names: Uint8Array } | undefined;

  constructor(rumors: RumorTable<unknown>, people: PeoplePort) {
    this.#people = people;
    this.#rumors = rumors;
  }

  get count(): number {
    return this.#byId.size;
  }

  /** An exclusive upper bound on the indexes (columns) that peers have in the rumor table. */
  get columns(): number {
    return this.#byColumn.length;
  }

  all(): Iterable<Peer> {
    return this.#byId.values();
  }

  /** All but the outbox. */
  devices(): readonly Peer[] {
    return [...this.all()].filter(({ id }) => id !== OUTBOX);
  }

  get(id: string): Peer | undefined {
    return this.#byId.get(id);
  }

  /**
   * @param source a value of `RumorTable.source`
   * @returns the peer that first sent the rumor; `undefined` for this node, or a peer that is no longer known
   */
  senderOf(source: number): Peer | undefined {
    return this.#byColumn[source - 1];
  }

  add(id: string): Peer {
    // Unlike indexOf, this also finds columns that were never used.
    const free = this.#byColumn.findIndex((peer) => peer === undefined);
    return this.#put(new PeerProgress(id, free < 0 ? this.#byColumn.length : free, this.#rumors.last, true));
  }

  /** Restores a sender without a backlog. @returns `undefined` if the id or the column has a saved cursor */
  addAt(id: string, column: number): Peer | undefined {
    if (this.#byId.has(id) || this.#byColumn[column] !== undefined) return undefined;
    return this.#put(new PeerProgress(id, column, this.#rumors.last));
  }

  /**
   * Restores a pal's cursor, its position in the log of rumors, from a journal entry that is read at start-up.
   * The lowest cursor since the backlog last ended is where it began.
   * @param number the cursor. -1 means that this node no longer retains rumors for the pal, so the pal is forgotten
   */
  restore(id: string, column: number, number: number): Peer | undefined {
    const before = this.#byId.get(id);
    if (before !== undefined) this.#byColumn[before.column] = undefined;
    this.#byId.delete(id);
    if (number < 0) return undefined;
    return this.#put(new PeerProgress(id, column, number).restored(Math.min(before?.since ?? number, number)));
  }

  /**
   * Ends recovery: rumors must not point to the columns of peers without a saved cursor, because those columns are
   * free.
   * @param columns recovered rumors point only to lower columns
   */
  restored(columns: number): void {
    for (let column = 0; column < columns; column += 1)
      if (this.#byColumn[column] === undefined) this.forgetSender(column);
  }

  /** Removes a peer, and frees its index (column) in the rumor table for another peer. */
  forget({ id, column }: Peer): void {
    this.#byId.delete(id);
    this.#byColumn[column] = undefined;
    this.#rumors.clearColumn(column);
    this.forgetSender(column);
  }

  /** Makes the rumors up to number `last` that came through this column those of a stranger. */
  forgetSender(column: number, last: number = Infinity): void {
    const { source, numbers } = this.#rumors;
    for (let slot = source.indexOf(column + 1); slot >= 0; slot = source.indexOf(column + 1, slot + 1))
      if ((numbers[slot] ?? 0) <= last) source[slot] = STRANGER;
  }

  longestAway(): Peer | undefined {
    let longest: Peer | undefined;
    for (const peer of this.devices())
      if (!peer.isSubscriber && !peer.isSubscribedTo && peer.awaySinceMs < (longest?.awaySinceMs ?? Infinity))
        longest = peer;
    return longest;
  }

  /** Anonymises a `source`: {@link FRIEND} for this node and its pals, {@link STRANGER} for all others. */
  kindOf(source: number): number {
    if (source === 0 || source >= FRIEND) return source === STRANGER ? STRANGER : FRIEND;
    return this.senderOf(source)?.isPal === true ? FRIEND : STRANGER;
  }

  /** Whether a pal is still missing the rumor. Only this node's and pals' rumors count, for `RETENTION_SECONDS`. */
  isPending(slot: number, nowMs: ConfirmedTime): boolean {
    const { source, seconds } = this.#rumors;
    const ageSeconds = nowMs / 1_000 - seconds[slot]!;
    if (ageSeconds > OUTBOX_RETENTION_SECONDS || this.kindOf(source[slot]!) !== FRIEND) return false;
    for (const peer of this.all())
      if ((ageSeconds <= RETENTION_SECONDS || peer.id === OUTBOX) && this.lacks(peer, slot)) return true;
    return false;
  }

  /**
   * The hops that the rumor has left towards this peer. Each record for a link, and each entry for an envelope, takes
   * its hops from here, and the table has none for an addressed rumor. So no path can send one without this check.
   */
  reachFor(id: string, slot: number): number {
    return this.isReader(id, slot) ? this.#rumors.widestReach(slot) : 0;
  }

  /**
   * Whether the rumor's audience includes the peer. The outbox asks again for each pal. The user's own devices read
   * only broadcasts: they add a hop to what they get.
   */
  isReader(id: string, slot: number): boolean {
    const readers = this.#rumors.readersOf(slot);
    if (readers === undefined || id === OUTBOX) return true;
    if (this.#people.isOwn?.(id) === true) return readers.has(OWN_DEVICES);
    return [id, this.#personOf(id)].some((one) => readers.has(one) || readers.has(asReader(one)));
  }

  isOwn(id: string): boolean {
    return this.#people.isOwn?.(id) === true;
  }

  /** Whether the user has made the rumor: here, or on a device that has named its readers. */
  isUsers(slot: number): boolean {
    return this.#rumors.source[slot] === 0 || this.#rumors.readersOf(slot) !== undefined;
  }

  /**
   * The people whom `tell` has admitted since before a rumor of the user, for the user's other devices.
   * @param privateTo see `RumorLog.privateTo`
   * @returns `undefined` for a rumor that later friends may get, too
   */
  namesOf(slot: number, privateTo: number): Uint8Array | undefined {
    const rumors = this.#rumors;
    const isPublic = (rumors.numbers[slot] ?? 0) > privateTo && rumors.readersOf(slot) === undefined;
    if (!this.isUsers(slot) || isPublic || this.#people.catchesUp?.(rumors.idOf(slot)) === true) return undefined;
    const peers = this.devices().filter((peer) => this.isFor(peer, slot));
    const last = this.#named;
    if (last?.peers.length === peers.length && peers.every((peer, at) => peer === last.peers[at])) return last.names;
    // The other device may know a friend's device without its person, or another device of that person.
    this.#named = { peers, names: encodeNames(new Set(peers.flatMap(({ id }) => [id, this.#personOf(id)]))) };
    return this.#named.names;
  }

  /** Finds the devices of many sets of readers, at the cost of one pass over the peers. Use it within one turn. */
  readerIndex(): (readers: Readers) => readonly Peer[] {
    const byName = new Map<string, Peer[]>();
    for (const peer of this.all())
      for (const name of this.#people.isOwn?.(peer.id) === true
        ? [OWN_DEVICES]
        : new Set([peer.id, this.#personOf(peer.id)]))
        byName.set(name, [...(byName.get(name) ?? []), peer]);
    return (readers) => [...readers].flatMap((name) => byName.get(name) ?? []);
  }

  /** Whether the rumor is in a pal's backlog, and not known to be on its disk. */
  lacks(peer: Peer, slot: number): boolean {
    return peer.hasBacklog && this.isDue(peer, slot);
  }

  /** Like {@link lacks}, but also for a subscriber without a backlog, for whom the log retains nothing. */
  isDue(peer: Peer, slot: number): boolean {
    const { id, hasBacklog, isSubscriber, cursor, column } = peer;
    const rumors = this.#rumors;
    if (!hasBacklog && (!isSubscriber || this.isTooOldFor(peer, slot))) return false;
    if (rumors.numbers[slot]! <= cursor || rumors.source[slot] === column + 1) return false;
    return (
      rumors.forwarding[slot] !== Forwarding.never && !rumors.isStoredAt(slot, column) && this.reachFor(id, slot) > 0
    );
  }

  /**
   * Whether the rumor was no longer recent when a peer without a backlog subscribed. One that has arrived since is old
   * only by the age that it came with, so neither a slow link nor a step of the clock keeps it from a subscriber.
   */
  isTooOldFor({ hasBacklog, subscribedMs, sending }: Peer, slot: number): boolean {
    const rumors = this.#rumors;
    const ageMs = msOfAge(rumors.ages[slot]!);
    const recentMs = 1_000 * RECENT_SECONDS;
    if (hasBacklog || ageMs <= (rumors.numbers[slot]! > sending.openedAt ? recentMs : 0)) return false;
    return rumors.arrivedMs(slot) - ageMs < subscribedMs - recentMs;
  }

  /** Whether any pal, apart from the outbox, lacks the rumor. */
  isOwed(slot: number): boolean {
    for (const peer of this.all()) if (peer.id !== OUTBOX && this.lacks(peer, slot)) return true;
    return false;
  }

  /** Whether the rumor belongs to the peer's backlog or subscription, whether it has arrived or not. */
  isFor({ id, hasBacklog, isSubscriber, since }: Peer, slot: number): boolean {
    return (hasBacklog || isSubscriber) && this.#rumors.numbers[slot]! > since && this.isReader(id, slot);
  }

  /**
   * Whether the peer has acknowledged or sent the rumor. Only a saved cursor shows that for an earlier run. The audit,
   * the status and `explain` all ask here.
   */
  has({ id, column, since, restoredTo }: Peer, slot: number): boolean {
    const number = this.#rumors.numbers[slot]!;
    return this.#rumors.isStoredAt(slot, column) || (number > since && number <= restoredTo && this.isReader(id, slot));
  }

  /** Neither {@link has} nor {@link isInOutboxFor} holds for a rumor after this number. */
  evidenceTo({ column, restoredTo }: Peer): number {
    const rumors = this.#rumors;
    const outbox = this.get(OUTBOX);
    const inOutboxTo = outbox === undefined ? 0 : Math.max(outbox.cursor, rumors.newestStoredAt(outbox.column));
    return Math.max(restoredTo, rumors.newestStoredAt(column), inOutboxTo);
  }

  /** Whether the rumor is meant to travel, and may be an own one. Under proxy passing, the log does not say. */
  mayBeOwn(slot: number): boolean {
    const { source, forwarding } = this.#rumors;
    const isOursOrAnonymous = source[slot] === 0 || source[slot] === FRIEND;
    return isOursOrAnonymous && forwarding[slot] !== Forwarding.never && this.#rumors.widestReach(slot) > 0;
  }

  /** Whether the outbox has taken the rumor with this pal among its readers, unless the pal had it already. */
  isInOutboxFor(pal: Peer, slot: number): boolean {
    const outbox = this.get(OUTBOX);
    const number = this.#rumors.numbers[slot]!;
    if (outbox === undefined || !pal.hasBacklog || number >= pal.bypassedFrom || !this.isFor(pal, slot)) return false;
    return number <= outbox.cursor || this.#rumors.isStoredAt(slot, outbox.column);
  }

  /** Counts a duplicate from the peer, once for each rumor. */
  countCopy(from: Peer, slot: number): void {
    if (this.#rumors.isReceivedFrom(slot, from.column)) return;
    from.counts.copies += 1;
    if (from.isSubscriber && this.#isUnsent(from, slot)) from.counts.spared += 1;
  }

  /** Counts the rumors that have yet to be sent to a peer, now or when it is back online. */
  waitingFor(peer: Peer): number {
    const rumors = this.#rumors;
    if (!peer.isSubscriber && !peer.hasBacklog) return 0;
    let count = 0;
    for (let number = rumors.from(peer.cursor + 1); number <= rumors.last; number = rumors.from(number + 1)) {
      if (this.#isUnsent(peer, rumors.slotOf(number))) count += 1;
    }
    return count;
  }

  /** Counts a subscriber's unacknowledged rumors up to `last`, except refused ones and those that `pass` delays. */
  unacknowledged(peer: Peer, last: number): number {
    const rumors = this.#rumors;
    let count = 0;
    for (let number = rumors.from(peer.cursor + 1); number <= last; number = rumors.from(number + 1)) {
      const slot = rumors.slotOf(number);
      if (
        rumors.forwarding[slot] === Forwarding.now &&
        (this.#isUnsent(peer, slot) || !rumors.isSettled(slot, peer.column))
      )
        count += 1;
    }
    return count;
  }

  /** The first rumor from number `from` on that is due to a subscriber, and unacknowledged. `Infinity` if none is. */
  firstUnacknowledged(peer: Peer, from: number): number {
    const rumors = this.#rumors;
    const first = Math.max(from, peer.cursor + 1);
    for (let number = rumors.from(first); number <= rumors.last; number = rumors.from(number + 1)) {
      const slot = rumors.slotOf(number);
      // The sender has skipped for good the unsent rumors before `next`, except those that wait.
      const isDue = number >= peer.next || rumors.forwarding[slot] === Forwarding.delayed;
      if ((isDue && this.#isUnsent(peer, slot)) || !rumors.isSettled(slot, peer.column)) return number;
    }
    return Infinity;
  }

  #isUnsent(peer: Peer, slot: number): boolean {
    const rumors = this.#rumors;
    return (
      rumors.forwarding[slot] !== Forwarding.never &&
      rumors.peerReach(slot, peer.column) === 0 &&
      this.reachFor(peer.id, slot) > 0 &&
      !this.isTooOldFor(peer, slot)
    );
  }

  #personOf(id: string): string {
    return this.#people.personOf?.(id) ?? id;
  }

  #put(peer: Peer): Peer {
    this.#rumors.widen(peer.column + 1);
    this.#byColumn[peer.column] = peer;
    this.#byId.set(peer.id, peer);
    return peer;
  }
}
