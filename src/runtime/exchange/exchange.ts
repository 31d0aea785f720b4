/**
 * The exchange: moves one topic's rumors between this node, its peers, its journal and its app. Pure.
 *
 * A turn of the event loop is the unit, and always has the same order:
 *
 *   1. `heard` and `answered` read the frames that came, in place.
 *   2. `record` returns the turn's part of the journal. Nothing leaves before it is on disk.
 *   3. `serve` writes one frame to each peer, then hands new rumors to the app. So no relay waits for a handler.
 *
 * Every peer reads the same numbered log at its own pace, and so does the app: each has a cursor. One loop in
 * telling.ts relays new rumors, sends missed ones, and spreads a longer reach.
 *
 * Duties of the caller: perform the calls of the port at once, and close a link whose frame makes `heard` or `answered`
 * throw.
 */
import { isBytes } from '../../base/util/is-bytes.ts';
import { checkpointBytes } from './checkpoint.ts';
import type { Span } from './checkpoint.ts';
import { readEntries } from './journal-entries.ts';
import { SpamDetector } from './spam-detector.ts';
import { RumorLog } from './log.ts';
import type { LogConfig } from './log.ts';
import type { Peer } from './peer.ts';
import { FRIEND, TopicPeers } from './peers.ts';
import { Hold } from './rumor-table.ts';
import type { RumorHashKey, RumorTable } from './rumor-table.ts';
import { FreeRiderDetector } from './free-riders.ts';
import { RumorSender } from './rumor-sender.ts';
import type { SenderConfig, SenderPort, Tracer } from './rumor-sender.ts';
import { WantedRumors } from './wanted-rumors.ts';
import { routeOf } from './rumor-route.ts';
import type { RumorRoute } from './rumor-route.ts';
import {
  ACK,
  ACK_DELAY_MS,
  RumorFrameReader,
  RumorFrameWriter,
  HEAD_BYTES,
  ID_AT,
  LOST,
  OFFER,
  RUMOR,
  WANT,
} from './wire.ts';

/** A rumor as the node read it. */
export interface RelayTerms {
  /** When it may leave this node: 0 at once, `Infinity` never. */
  readonly delayMs: number;
  /** The shortest reach it has here, whatever hops it came with. Mostly 0. */
  readonly leastReach: number;
}

/** The node's side of the exchange. All calls are synchronous, and frames are valid until they return. */
export interface ExchangeIo<Rumor extends RelayTerms> extends SenderPort {
  /** Whether we had a rumor that the log has forgotten. @param idAt where its id lies */
  remembers(bytes: Uint8Array, idAt: number): boolean;
  /**
   * Checks hash and schema of a new rumor.
   * @param from `undefined`: no longer known
   * @param isNew it just came, and we never had it
   * @returns `undefined` if it does not match its id
   */
  read(
    bytes: Uint8Array,
    idAt: number,
    bodyAt: number,
    end: number,
    from: Peer | undefined,
    hops: number,
    isNew: boolean,
  ): Rumor | undefined;
  /** Sends an answer to a peer that we subscribe to. */
  reply(to: Peer, frame: Uint8Array): void;
  /**
   * Hands a rumor to the app.
   * @param reach how far it may still go from here
   * @returns `false` if the app needs longer. Call {@link Exchange.handled} once it is done
   */
  deliver(rumor: Rumor, number: number, reach: number, from: Peer | undefined): boolean;
  /** Reads from the journal. Answer with {@link Exchange.loaded}, at once or later. */
  load(number: number, position: number, bytes: number): void;
  /** We missed `count` rumors of that peer, and it no longer has them. */
  missed(from: Peer, count: number): void;
  /** The app is so far behind that the log lost a rumor for it. */
  lagged(): void;
  /** That peer has too many open offers. Close its link. */
  tooManyOffers(from: Peer): void;
}

export interface ExchangeConfig extends LogConfig, SenderConfig {
  /**
   * Backpressure: while more rumors than this wait for the app, we acknowledge none, so each peer stops after its
   * window. Without it relays never wait, and an app that falls behind by `maxRumors` loses the oldest.
   */
  readonly maxUnhanded?: number;
}

/**
 * Several longer reaches are sent together, since each time all peers look through the log again. Only the newest
 * rumors get a longer reach.
 */
const EXTENDED_DELAY_MS = 100;
const MAX_EXTENDED = 2_048;
/** A discreet node forgets after this time which peers told it of a rumor, or after twice this time at most. */
const DISCREET_MS = 120_000;
/**
 * Known peers (our choice: four times the links of a node). Past it we forget the pal that has been away longest, and
 * owe it nothing more.
 */
const MAX_PEERS = 1_024;

// One of each serves all topics: no frame waits half read or half written.
const reader = new RumorFrameReader();
const writer = new RumorFrameWriter();

export class Exchange<Rumor extends RelayTerms> {
  /** How far others' rumors may go from here, 0 to 14. */
  maxRelayHops = 14;
  /** Whether all rumors stay here. */
  isSilent = false;
  /** Whether the disk may not name the peers that told us of a rumor. They are also forgotten soon. */
  isDiscreet = false;
  readonly #port: ExchangeIo<Rumor>;
  readonly #offerFromBytes: number;
  readonly #maxUnhanded: number;
  readonly #log: RumorLog<Rumor>;
  readonly #rumors: RumorTable<Rumor>;
  readonly #sender: RumorSender;
  readonly #wanted = new WantedRumors();
  readonly #peers: TopicPeers;
  readonly #spam: SpamDetector;
  readonly #freeRiders = new FreeRiderDetector<Peer>();
  /** Rumors that peers brought. */
  #receivedCount = 0;
  /** Time of the current call, ms since 1970. */
  #nowMs = 0;
  /** The app is done with everything up to this number. */
  #handed = 0;
  /** The rumor that the app is working on; 0: none. */
  #delivering = 0;
  /** The oldest rumor whose longer reach has yet to be sent, and when to send it. */
  #extendedFrom = Infinity;
  #extendedDueMs = Infinity;
  /** When delayed rumors leave, by number. */
  readonly #delayed = new Map<number, number>();
  /**
   * The peers that brought rumors up to `#forgotten` are forgotten. Those up to `#nextForgotten` follow at
   * `#forgetAtMs`.
   */
  #forgotten = 0;
  #nextForgotten = 0;
  #forgetAtMs = 0;

  constructor(config: ExchangeConfig, key: RumorHashKey, port: ExchangeIo<Rumor>) {
    this.#port = port;
    this.#log = new RumorLog(config, key, {
      isPending: (slot) => this.#peers.isPending(slot, this.#nowMs),
      dropped: (slot) => this.#dropped(slot),
      load: (number, position, bytes) => port.load(number, position, bytes),
      isDiscreet: () => this.isDiscreet,
      kindOf: (source) => this.#peers.kindOf(source),
    });
    this.#rumors = this.#log.rumors;
    this.#offerFromBytes = config.offerFromBytes;
    this.#maxUnhanded = config.maxUnhanded ?? Infinity;
    this.#peers = new TopicPeers(this.#rumors);
    this.#sender = new RumorSender(this.#log, config, port);
    this.#spam = new SpamDetector(this.#rumors, this.#peers);
  }

  /** Follows each step of each rumor. `undefined`: nobody wants to know, and it costs nothing. */
  set trace(trace: Tracer | undefined) {
    this.#sender.trace = trace;
  }

  /**
   * Reads a part that begins with a checkpoint, in place of {@link restore} for it and for all parts before it.
   * @param part belongs to the exchange from then on
   * @param place `offset` is the bytes of the parts before it
   * @param spans of all parts, in order
   * @returns `false` if the checkpoint does not fit. Then nothing has changed
   */
  resume(part: Uint8Array, span: Span & { readonly offset: number }, spans: readonly Span[]): boolean {
    const fits = this.#log.resume(part, span.offset, spans);
    if (fits) this.restore(part, span.position);
    return fits;
  }

  /**
   * Reads a part of the journal. Call it for all parts, oldest first, before anything else.
   * @param position where the part lies
   */
  restore(part: Uint8Array, position: number): void {
    const rumors = this.#rumors;
    let next: number | undefined;
    let second = 0;
    let isPublic = false;
    this.#log.restoring(part);
    readEntries(part, {
      rumor: (record, at, reach, source, stays) => {
        const number = this.#log.restore(record, position + at, next, second, reach, source, stays);
        if (!isPublic) this.#log.privateTo = Math.max(this.#log.privateTo, number);
        next = undefined;
      },
      skipped: () => this.#log.skip(),
      number: (...entry) => ([next, second, isPublic] = entry),
      extended: (record, reach) => {
        const slot = rumors.find(record, ID_AT);
        if (slot < 0) return;
        rumors.reach[slot] = reach;
        for (const peer of this.#peers.all()) peer.goBack(rumors.numbers[slot]!);
      },
      cursor: (id, column, number) => this.#peers.restore(id, column, number),
    });
  }

  /** All of the journal is read. @param handed the saved {@link handed} */
  restored(handed: number): void {
    this.#log.restored(handed);
    this.#peers.restored(this.#log.restoredColumns);
    this.#sender.restored();
    this.#handed = handed;
  }

  /** The app is done with every rumor up to this number. */
  get handed(): number {
    return this.#handed;
  }

  /** The newest number. */
  get last(): number {
    return this.#rumors.last;
  }

  /** The app failed, and starts again from its saved state. */
  rewind(handed: number): void {
    this.#handed = handed;
    this.#delivering = 0;
  }

  /** Finds or adds a peer. A new one gets the rumors from now on. */
  peer(id: string, isPal: boolean): Peer {
    const peer = this.#peers.get(id) ?? this.#add(id);
    if (peer.isPal !== isPal) this.#setPal(peer, isPal);
    return peer;
  }

  /** The peer, if it subscribes to us, we subscribe to it, or we owe it rumors. */
  known(id: string): Peer | undefined {
    return this.#peers.get(id);
  }

  /** The user added or dropped the peer. */
  setPal(id: string, isPal: boolean): void {
    const peer = this.#peers.get(id);
    if (peer === undefined || peer.isPal === isPal) return;
    this.#setPal(peer, isPal);
    this.#forgetIfUnused(peer);
  }

  /** Whether anybody may hear us from now on. */
  set isPublic(isPublic: boolean) {
    this.#log.isPublic = isPublic;
  }

  /** The app knows every rumor up to this number: it was handed them, or published them itself. */
  get knownToApp(): number {
    const rumors = this.#rumors;
    let number = rumors.from(this.#handed + 1);
    while (number <= rumors.last && rumors.source[rumors.slotOf(number)] === 0) number = rumors.from(number + 1);
    return Math.min(number - 1, rumors.last);
  }

  /** The peer subscribes to us. @param greetedTo its first answers know of no rumor behind this number */
  startSending(to: Peer, nowMs: number, greetedTo: number = this.last): void {
    this.#sender.start(to, nowMs, greetedTo);
  }

  /** The peer may not hear us any more: it is owed nothing. */
  endDurableSubscription(to: Peer): void {
    if (to.isDurable) this.#log.entries.cursor(to.id, to.column, -1);
    to.isDurable = false;
  }

  /** The peer's subscription ended. */
  stopSending(to: Peer, nowMs: number): void {
    to.awaySinceMs = nowMs;
    this.#sender.stop(to);
    this.#forgetIfUnused(to);
  }

  /** We subscribe to the peer. */
  startReceiving(from: Peer, nowMs: number): void {
    this.#wanted.left(from, nowMs);
    from.startReceiving();
  }

  /** Our subscription to the peer ended. */
  stopReceiving(from: Peer, nowMs: number): void {
    from.isSubscribedTo = false;
    this.#wanted.left(from, nowMs);
    this.#forgetIfUnused(from);
  }

  /** The subscribers that have yet to acknowledge rumors up to number `last`, each with the count of those. */
  unacknowledged(last: number): ReadonlyMap<Peer, number> {
    const told = this.isSilent ? [] : [...this.#peers.all()].filter(({ isSubscriber: isTold }) => isTold);
    const counts = told.map((peer) => [peer, this.#peers.unacknowledged(peer, last)] as const);
    return new Map(counts.filter(([, count]) => count > 0));
  }

  /** Sends delayed acknowledgements with the next turn, since a peer waits. @returns whether there are any */
  expediteAcks(): boolean {
    return [...this.#peers.all()].filter((peer) => peer.isSubscribedTo && peer.expediteAck()).length > 0;
  }

  /** The peer's socket has room again. */
  drained(to: Peer): void {
    to.isStalled = false;
  }

  /**
   * Publishes a rumor. The same data are the same rumor, so a second time only its reach can grow.
   * @param id at least its first 16 bytes
   * @param reach how far it may go, 1 to 15
   * @param by who asked us to: `us` is our own app, and a peer that we have forgotten is `somebody`. The app also gets
   *   the rumors of all others
   * @param isHidden it has to look like a relayed rumor
   * @returns whether it is new
   */
  publish(
    id: Uint8Array,
    body: Uint8Array,
    reach: number,
    by: Peer | 'us' | 'somebody',
    isHidden: boolean,
    nowMs: number,
  ): boolean {
    this.#nowMs = nowMs;
    const before = this.#rumors.find(id, 0);
    if (before >= 0) this.#extend(before, reach);
    if (before >= 0 || this.#port.remembers(id, 0)) return false;
    const source = typeof by === 'object' ? by.column + 1 : by === 'us' && !isHidden ? 0 : FRIEND;
    const slot = this.#log.add(id, 0, body, reach, source, false, this.#nowMs);
    if (isHidden) this.#delay(slot, nowMs);
    return true;
  }

  /** Takes back a rumor that is not on disk yet. */
  withdraw(id: Uint8Array): void {
    const slot = this.#rumors.find(id, 0);
    if (slot >= 0) this.#log.withdraw(slot);
  }

  /** Sends a rumor of any age to one new subscriber. @returns `false` if too much waits for it */
  firstAnswer(to: Peer, id: Uint8Array, body: Uint8Array, hops: number): boolean {
    return this.#sender.firstAnswer(to, id, body, hops);
  }

  /** How far a rumor may still go from here; -1: it is not among the newest. */
  reachOf(id: Uint8Array): number {
    const slot = this.#rumors.find(id, 0);
    return slot < 0 ? -1 : this.#rumors.reach[slot]!;
  }

  /** The way of a rumor through this node; `undefined`: it is not among the newest. */
  routeOf(id: Uint8Array): RumorRoute | undefined {
    const slot = this.#rumors.find(id, 0);
    return slot < 0 ? undefined : routeOf(slot, this.#rumors, this.#peers, this.isSilent);
  }

  /** For `way.ts`. */
  get peers(): TopicPeers {
    return this.#peers;
  }

  /**
   * Reads a frame from a peer that we subscribe to, in place.
   * @throws RangeError when no honest peer sends it, or there is no room for its rumors
   */
  receive(from: Peer, frame: Uint8Array, nowMs: number): void {
    this.#nowMs = nowMs;
    if (!from.isSubscribedTo) return;
    for (reader.open(frame); reader.next();) {
      if (reader.kind === LOST) this.#port.missed(from, reader.length);
      else if (reader.kind === RUMOR || reader.kind === OFFER) this.#onRumorOrOffer(from, reader);
      else throw new RangeError('an answer among news');
    }
  }

  /** Whether most of what a peer sent lately is of no use. Call it after {@link receive}. */
  isUseless(peer: Peer): boolean {
    return this.#spam.isUseless(peer);
  }

  /** Strangers that pass hardly anything on, while others do not do enough either. Call it after {@link receive}. */
  silentPeers(): readonly Peer[] {
    return this.#freeRiders.find(this.#nowMs, this.#receivedCount, () =>
      [...this.#peers.all()].flatMap((neighbour) => {
        const { heard, copies, isSubscribedTo: isHeard, isPal } = neighbour;
        return isHeard ? { neighbour, brought: heard + copies, isPal } : [];
      }),
    );
  }

  /** Reads a subscriber's frame, in place. @throws RangeError when no honest peer sends it */
  receiveReply(from: Peer, frame: Uint8Array): void {
    if (from.isSubscriber) this.#sender.receiveReply(from, frame);
  }

  /** @returns the turn's part of the journal. Write it, then call {@link wrote} or {@link failed}, and {@link serve} */
  record(): readonly Uint8Array[] {
    if (this.#log.isWriting) return this.#log.take();
    this.#saveCursors();
    for (const peer of this.#peers.all()) peer.recorded = peer.received;
    const parts = this.#log.take();
    if (parts.length === 0) this.#recorded();
    return parts;
  }

  /** The part is on disk. @param position where it begins */
  wrote(position: number): void {
    this.#log.wrote(position);
    this.#recorded();
  }

  /** The disk took nothing. A node whose disk is full is as good as away: it neither acknowledges nor relays. */
  failed(): void {
    this.#log.failed();
  }

  /**
   * Begins the next part with a checkpoint, unless something waits for the disk.
   * @param leastRumors it has to spare a start the replay of this many
   * @param maxBytes it may be this large
   * @returns whether it did
   */
  checkpoint(leastRumors: number, maxBytes: number): boolean {
    const log = this.#log;
    if (log.sinceCheckpoint < leastRumors || this.hasUnwritten || checkpointBytes(this.#rumors.capacity) > maxBytes)
      return false;
    log.checkpoint(this.#peers.columns);
    // A start takes the first cursor of a pal for the place where it began to listen.
    for (const { id, column, since, isDurable: isOwed } of this.#peers.all())
      if (isOwed) log.entries.cursor(id, column, since);
    this.newFile();
    this.#saveCursors();
    return true;
  }

  /** The journal begins a new file, which needs every cursor again. */
  newFile(): void {
    for (const peer of this.#peers.all()) peer.savedCursor = -Infinity;
  }

  /**
   * The newest rumors, up to `maxBytes`, that pals or the app still need from a part of the journal that is about to be
   * deleted. Call {@link rewrite} for each.
   * @param position where the rest of the journal begins
   */
  neededBefore(position: number, maxBytes: number): readonly number[] {
    const { numbers, positions, sizes } = this.#rumors;
    const found: number[] = [];
    numbers.forEach((number, slot) => {
      if (
        number > 0 &&
        positions[slot]! < position &&
        number <= this.#log.written &&
        (number > this.#handed || this.#peers.isPending(slot, this.#nowMs))
      )
        found.push(number);
    });
    let bytes = 0;
    const newest = found
      .sort((a, b) => b - a)
      .filter((number) => (bytes += sizes[this.#rumors.slotOf(number)]!) <= maxBytes);
    return newest.reverse();
  }

  /** Whether {@link record} has something to write, or a write is under way. */
  get hasUnwritten(): boolean {
    return !this.#log.entries.isEmpty || this.#log.isWriting;
  }

  /** Writes a rumor into the journal again. @returns `false` while it is being read: call this again */
  rewrite(number: number): boolean {
    const slot = this.#rumors.slotOf(number);
    const record = slot < 0 ? null : this.#log.read(slot);
    if (isBytes(record)) this.#log.rewrite(slot, record);
    return record !== undefined;
  }

  /** The answer to `load`. @param record `undefined`: it is not there any more */
  loaded(number: number, record: Uint8Array | undefined): void {
    this.#log.loaded(number, record);
  }

  /** The app is done with the rumor that `deliver` left open. */
  handled(): void {
    this.#handed = this.#delivering;
    this.#delivering = 0;
  }

  /**
   * Sends to every peer, then hands rumors to the app.
   * @returns in how many ms the next turn is due, if nothing arrives before; `Infinity`: never
   */
  serve(nowMs: number): number {
    this.#nowMs = nowMs;
    const releaseMs = this.#release();
    if (this.isDiscreet && nowMs >= this.#forgetAtMs) this.#forgetSenders();
    if (nowMs >= this.#extendedDueMs) this.#sendExtended();
    let dueMs = Math.min(releaseMs, this.#extendedDueMs, this.#wanted.retryOverdue(nowMs));
    const mayAck = this.#rumors.last - this.#handed <= this.#maxUnhanded;
    for (const peer of this.#peers.all()) {
      const { sent } = peer;
      if (peer.isSubscriber && !this.isSilent) this.#sender.sendTo(peer);
      if (!peer.isSubscribedTo) continue;
      // News and an Ack share a frame of the link. An Ack with every frame would cost more than it saves.
      this.#reply(peer, mayAck, peer.sent > sent && peer.ackDueMs - nowMs <= ACK_DELAY_MS / 2);
      if (mayAck) dueMs = Math.min(dueMs, peer.ackDueMs);
    }
    this.#sender.endTurn();
    this.#deliverToApp();
    return Math.max(0, dueMs - nowMs);
  }

  #recorded(): void {
    for (const peer of this.#peers.all()) peer.written = peer.recorded;
  }

  #add(id: string): Peer {
    const longestAway = this.#peers.count < MAX_PEERS ? undefined : this.#peers.longestAway();
    if (longestAway !== undefined) this.setPal(longestAway.id, false);
    return this.#peers.add(id);
  }

  #setPal(peer: Peer, isPal: boolean): void {
    peer.isPal = isPal;
    peer.savedCursor = -Infinity;
    if (isPal) peer.isDurable = peer.isSubscriber;
    else this.endDurableSubscription(peer);
  }

  /** Forgets a stranger without a subscription. */
  #forgetIfUnused(peer: Peer): void {
    if (!peer.isPal && !peer.isSubscriber && !peer.isSubscribedTo) this.#peers.forget(peer);
  }

  #forgetSenders(): void {
    const rumors = this.#rumors;
    for (
      let number = rumors.from(this.#forgotten + 1);
      number <= this.#nextForgotten;
      number = rumors.from(number + 1)
    ) {
      const slot = rumors.slotOf(number);
      rumors.source[slot] = this.#peers.kindOf(rumors.source[slot]!);
      rumors.forgetSenders(slot);
    }
    this.#forgotten = this.#nextForgotten;
    this.#nextForgotten = rumors.last;
    this.#forgetAtMs = this.#nowMs + DISCREET_MS;
  }

  #dropped(slot: number): void {
    const { numbers, source } = this.#rumors;
    if (numbers[slot]! > this.#handed && source[slot] !== 0) this.#port.lagged();
    this.#peers.dropped(slot);
  }

  /** A Rumor or an Offer. */
  #onRumorOrOffer(from: Peer, record: RumorFrameReader): void {
    from.received += 1;
    const slot = this.#rumors.find(record.bytes, record.idAt);
    const hops = Math.min(record.hops, this.maxRelayHops);
    if (slot >= 0) return this.#onCopy(from, slot, hops);
    if (record.kind === RUMOR) return this.#onRumor(from, record, hops);
    if (this.#port.remembers(record.bytes, record.idAt)) return;
    if (this.#wanted.isFull) this.#makeRoom(from);
    this.#wanted.offered(from, record, hops, this.#nowMs);
  }

  /** The peer with most open offers pays. */
  #makeRoom(from: Peer): void {
    let most = from;
    for (const peer of this.#peers.all()) if (peer.openCount > most.openCount) most = peer;
    if (most === from) throw new RangeError('more offers than we can remember');
    this.#wanted.left(most, this.#nowMs);
    this.#port.tooManyOffers(most);
  }

  /** The peer has a rumor that we have, too. */
  #onCopy(from: Peer, slot: number, hops: number): void {
    this.#peers.countCopy(from, slot);
    this.#noteSender(from, slot, hops, true);
  }

  #noteSender(from: Peer, slot: number, hops: number, isCopy: boolean): void {
    this.#rumors.settle(slot, from.column, hops + 2);
    this.#rumors.markReceivedFrom(slot, from.column);
    this.#extend(slot, hops);
    this.#sender.trace?.('came', this.#rumors.idOf(slot), from, hops, isCopy);
  }

  #onRumor(from: Peer, record: RumorFrameReader, hops: number): void {
    const { bytes, idAt, bodyAt, end } = record;
    const wanted = this.#wanted.find(record);
    const rumor =
      end === bodyAt || this.#port.remembers(bytes, idAt)
        ? undefined
        : this.#port.read(bytes, idAt, bodyAt, end, from, hops, true);
    if (rumor === undefined) {
      if (wanted !== undefined) this.#wanted.lost(from, wanted, this.#nowMs);
      return;
    }
    const reach = Math.max(hops, rumor.leastReach);
    const slot = this.#log.add(
      bytes,
      idAt,
      bytes.subarray(bodyAt, end),
      reach,
      from.column + 1,
      rumor.delayMs === Infinity,
      this.#nowMs,
    );
    this.#rumors.unread[slot] = rumor;
    // We missed it, so other peers may have it and not have said so yet. It is offered, like rumors that waited.
    const isOffered = wanted !== undefined && this.#rumors.sizes[slot]! < this.#offerFromBytes;
    if (rumor.delayMs < Infinity && (rumor.delayMs > 0 || isOffered)) this.#delay(slot, this.#nowMs + rumor.delayMs);
    from.heard += 1;
    this.#receivedCount += 1;
    this.#noteSender(from, slot, hops, false);
    if (wanted === undefined) return;
    // Other peers offered it, perhaps with more hops left.
    for (const offer of wanted.offers) if (offer.from !== from) this.#onCopy(offer.from, slot, offer.hops);
    this.#wanted.end(wanted, this.#rumors.numbers[slot]!);
  }

  /** Uses a longer reach. Peers learn of it a little later, since it may grow again. */
  #extend(slot: number, reach: number): void {
    const rumors = this.#rumors;
    if (reach <= rumors.reach[slot]! || rumors.hold[slot] === Hold.stays) return;
    const number = rumors.numbers[slot]!;
    rumors.reach[slot] = reach;
    this.#log.entries.extended(rumors.idOf(slot), reach);
    if (number <= rumors.last - MAX_EXTENDED) return;
    this.#extendedFrom = Math.min(this.#extendedFrom, number);
    this.#extendedDueMs = Math.min(this.#extendedDueMs, this.#nowMs + EXTENDED_DELAY_MS);
  }

  /** Sends longer reaches to all peers, also to those that are away. */
  #sendExtended(): void {
    for (const peer of this.#peers.all()) peer.goBack(this.#extendedFrom);
    this.#extendedFrom = this.#extendedDueMs = Infinity;
  }

  #delay(slot: number, untilMs: number): void {
    this.#rumors.hold[slot] = Hold.waits;
    this.#delayed.set(this.#rumors.numbers[slot]!, untilMs);
  }

  /**
   * Releases rumors whose delay is over. Own and relayed ones leave alike, as if the peers had missed them.
   * @returns when the next one is due, ms
   */
  #release(): number {
    let dueMs = Infinity;
    for (const [number, untilMs] of this.#delayed) {
      if (untilMs > this.#nowMs || number > this.#sender.served) {
        if (number <= this.#log.written) dueMs = Math.min(dueMs, untilMs);
        continue;
      }
      this.#delayed.delete(number);
      const slot = this.#rumors.slotOf(number);
      if (slot < 0) continue;
      this.#rumors.hold[slot] = Hold.none;
      for (const peer of this.#peers.all()) peer.goBack(number);
    }
    return dueMs;
  }

  /** Acknowledges rumors that are on our disk, and asks for offered ones. @param isFree a frame leaves anyway */
  #reply(to: Peer, mayAck: boolean, isFree: boolean): void {
    const ack = mayAck ? to.ack(this.#log.written, this.#nowMs, isFree || to.asks.length > 0) : undefined;
    if (ack !== undefined) writer.count(ACK, ack);
    else if (to.asks.length === 0) return;
    for (const { id } of to.asks.splice(0)) {
      if (!writer.hasRoom(HEAD_BYTES)) this.#port.reply(to, writer.take());
      writer.head(WANT, 0, 0, id);
    }
    this.#port.reply(to, writer.take());
  }

  #deliverToApp(): void {
    const rumors = this.#rumors;
    while (this.#delivering === 0) {
      const number = rumors.from(this.#handed + 1);
      if (number > this.#log.written) break;
      const slot = rumors.slotOf(number);
      const source = rumors.source[slot]!;
      const rumor = source === 0 ? null : (rumors.unread[slot] ?? this.#readAgain(slot));
      if (rumor === undefined) return;
      rumors.unread[slot] = undefined;
      this.#delivering = number;
      if (rumor === null || this.#port.deliver(rumor, number, rumors.reach[slot]!, this.#peers.senderOf(source)))
        this.handled();
    }
  }

  /** A rumor from before a restart. `undefined`: it is being read from the journal. */
  #readAgain(slot: number): Rumor | null | undefined {
    const found = this.#log.read(slot);
    if (!isBytes(found)) return found;
    // The log may use its memory again before the app gets to this rumor.
    const record = found.slice();
    return (
      this.#port.read(
        record,
        ID_AT,
        HEAD_BYTES,
        record.length,
        this.#peers.senderOf(this.#rumors.source[slot]!),
        this.#rumors.reach[slot]!,
        false,
      ) ?? null
    );
  }

  #saveCursors(): void {
    for (const peer of this.#peers.all()) {
      // Not past a rumor whose longer reach the peer does not know yet.
      const cursor = Math.min(peer.cursor, this.#extendedFrom - 1);
      if (peer.hasMoved(cursor)) this.#log.entries.cursor(peer.id, peer.column, (peer.savedCursor = cursor));
    }
  }
}
