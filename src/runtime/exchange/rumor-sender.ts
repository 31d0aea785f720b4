/**
 * The sending half of the exchange: sends rumors and offers to subscribers within their flow-control windows, serves
 * their Wants, and processes their Acks. Sans-I/O.
 */
import type { RumorLog } from './rumor-log.ts';
import { MAX_IN_FLIGHT, type Peer } from './peer.ts';
import { Hold, type RumorTable } from './rumor-table.ts';
import {
  ACK,
  RumorFrameReader,
  RumorFrameWriter,
  HEAD_BYTES,
  ID_AT,
  LOST,
  OFFER,
  recordOf,
  RUMOR,
  WANT,
} from './rumor-frame-format.ts';

export interface SenderConfig {
  /**
   * When this node forwards a rumor of at least this many bytes, it first announces only the rumor's id, and sends the
   * rumor itself if the subscriber asks for it.
   */
  readonly offerFromBytes: number;
  /**
   * An app can send rumors to one new subscriber alone, such as its current state. This limits the total bytes of such
   * rumors that wait to be sent to one subscriber.
   */
  readonly maxAnswerBytes: number;
}

/** The callbacks of {@link RumorSender}. Frames are valid only until the call returns. */
export interface SenderPort {
  /**
   * Sends a frame to a subscriber.
   * @returns `false` if the link is now full. Call `Exchange.drained` once it has room again
   */
  send(to: Peer, frame: Uint8Array): boolean;
  /** The topic's log or the journal dropped `count` rumors that the pal `to` had not received yet. */
  lost(to: Peer, count: number): void;
}

/** The rumors that an app stores itself, for good. Ids are valid only until the call returns. */
export interface AppLog {
  /** The hops with which the app has stored a rumor; -1 if it has not; `undefined` if the seen-set must decide. */
  hopsOf(bytes: Uint8Array, idAt: number): number | undefined;
  /** Limits the reach of a rumor from before a subscription, since trust may have changed. 0 withholds it. */
  reachFor(to: Peer, id: Uint8Array, reach: number, number: number): number;
  /** @param isAnnounced whether the exchange offers the longer reach to the subscribers */
  raise(id: Uint8Array, reach: number, isAnnounced: boolean): void;
}

/**
 * A callback for tracing a rumor's delivery. `step` is `came` when this node receives the rumor from `peer`, `went`
 * when it sends `peer` the rumor or an Offer of it, and `arrived` when `peer` acknowledges having the rumor on disk.
 * @param id the rumor's id. Its bytes are valid only until the call returns
 */
export type Tracer = (
  step: 'came' | 'went' | 'arrived',
  id: Uint8Array,
  peer: Peer,
  hops: number,
  isCopy: boolean,
) => void;

/**
 * A subscriber that is catching up on older rumors gets an Offer for each, since another peer may have sent it the
 * rumor meanwhile. A rumor below this size is sent in full anyway, because an Offer would cost as much.
 */
const TINY_BYTES = 64;

/**
 * On a topic that anybody may subscribe to, a new subscriber also receives the rumors of this recent period (our
 * choice).
 */
const RECENT_SECONDS = 600;
/**
 * On a topic that anybody may subscribe to, a new subscriber also receives recent rumors. These bounds on their count
 * and size keep it cheap to serve a peer that subscribes over and over (our choice).
 */
const MAX_RECENT = 256;
const MAX_RECENT_BYTES: number = 256 * 1024;

// All topics share one frame decoder and one frame encoder, which is safe because each frame is processed
// synchronously.
const reader = new RumorFrameReader();
const writer = new RumorFrameWriter();

export class RumorSender {
  /**
   * The number of the newest rumor on disk at the end of the last turn. A rumor up to this number that a subscriber has
   * not been sent is no longer new, and the subscriber may have got it from another peer meanwhile. So the subscriber
   * is sent an Offer first, unless the rumor is tiny.
   */
  served = 0;
  /** Called whenever a rumor is received, sent or acknowledged; `undefined` while tracing is off. */
  trace: Tracer | undefined;
  appLog: AppLog | undefined;
  /**
   * Rumors with a higher number than this in the topic's log have never been sent to any peer. It is updated at the end
   * of each turn in which this node has a subscriber to send to, and is then set to the number of the newest rumor on
   * disk.
   */
  #known = 0;
  /**
   * The next value of `#known`, the highest log number of any rumor that this node may already have sent. It is copied
   * there only at the end of the turn, after every subscriber has been served. Otherwise, sending a new rumor to the
   * first subscriber would make it count as already sent, and the remaining subscribers might get only its id (an
   * Offer) instead of the whole rumor.
   */
  #knownNow = 0;
  readonly #log: RumorLog<unknown>;
  readonly #rumors: RumorTable<unknown>;
  readonly #config: SenderConfig;
  readonly #port: SenderPort;

  constructor(log: RumorLog<unknown>, config: SenderConfig, port: SenderPort) {
    this.#log = log;
    this.#rumors = log.rumors;
    this.#config = config;
    this.#port = port;
  }

  /**
   * Call this once the topic's log has been reloaded from the journal. The reloaded rumors are not new, so subscribers
   * are sent an Offer for each, not the whole rumor, unless the rumor is tiny.
   */
  restored(): void {
    this.served = this.#known = this.#knownNow = this.#rumors.last;
  }

  /**
   * Starts sending to a new subscriber.
   * @param greetedTo the subscriber receives at least the rumors whose number in the topic's log is higher than this
   */
  start(to: Peer, nowMs: number, greetedTo: number): void {
    if (!to.isSubscriber && !to.isDurable) to.since = to.cursor = Math.min(greetedTo, this.#beforeRecent(nowMs));
    this.stop(to);
    to.startSending();
    to.openedAt = this.#rumors.last;
    to.isDurable = to.isPal;
  }

  /** Stops sending to a peer. Unacknowledged rumors may not have arrived, so they count as unsent again. */
  stop(to: Peer): void {
    const rumors = this.#rumors;
    to.isSubscriber = false;
    to.forgetAnswers();
    for (; to.acked < to.sent; to.acked += 1) {
      const slot = rumors.slotOf(to.numberAt(to.acked));
      if (slot >= 0) rumors.clearInFlight(slot, to.column);
    }
  }

  /**
   * The initial cursor of a subscriber that has no saved one. On a topic that anybody may subscribe to, the cursor lies
   * before the recent rumors, so that the subscriber receives those too. They may not have spread yet: perhaps this
   * node had no subscriber when they arrived, or its only subscriber left before forwarding them.
   */
  #beforeRecent(nowMs: number): number {
    const { last, capacity, seconds, sizes } = this.#rumors;
    const oldest = this.#log.isPublic ? Math.max(this.#log.privateTo, last - capacity) : last;
    let [count, bytes] = [0, 0];
    const isToldAgain = (number: number): boolean => {
      const slot = this.#rumors.slotOf(number);
      if (slot < 0) return true;
      if (seconds[slot]! < nowMs / 1_000 - RECENT_SECONDS) return false;
      if (number > this.#known) return true;
      count += 1;
      bytes += sizes[slot]!;
      return count <= MAX_RECENT && bytes <= MAX_RECENT_BYTES;
    };
    let before = last;
    while (before > oldest && isToldAgain(before)) before -= 1;
    return before;
  }

  /**
   * Queues a rumor that the app sends to one new subscriber alone (a first answer), unless the subscriber has it
   * already.
   * @returns `false` if the first answers that wait for this subscriber would exceed `maxAnswerBytes`
   */
  firstAnswer(to: Peer, id: Uint8Array, body: Uint8Array, hops: number): boolean {
    // An app with a log has asked the subscriber, who may have lost what it once acknowledged.
    const slot = this.appLog === undefined ? this.#rumors.find(id, 0) : -1;
    if (!to.isSubscriber || (slot >= 0 && this.#rumors.toldOf(slot, to.column) > hops)) return true;
    const record = recordOf(id, body);
    if (to.answerBytes + record.length > this.#config.maxAnswerBytes) return false;
    to.answerBytes += record.length;
    to.answers.push({ record, hops });
    return true;
  }

  /**
   * Processes a subscriber's frame of Acks and Wants.
   * @throws RangeError for a frame that violates the wire protocol
   */
  receiveReply(from: Peer, frame: Uint8Array): void {
    for (reader.open(frame); reader.next();) {
      if (reader.kind === ACK) this.#onAck(from, reader.length);
      else if (reader.kind === WANT) this.#onWant(from, reader);
      else throw new RangeError('news in an answer');
    }
  }

  /** Sends to one subscriber as much as its window allows. Call {@link endTurn} after the last subscriber. */
  sendTo(to: Peer): void {
    this.#knownNow = this.#log.written;
    if (to.asked.length + to.askedIds.length > 0) this.#sendWanted(to);
    // Answering Wants can reveal more losses, so the Lost record follows the answers.
    if (to.lost > 0) {
      if (!writer.hasRoom(HEAD_BYTES)) this.#flushFrame(to);
      writer.count(LOST, to.lost);
      this.#port.lost(to, to.lost);
      to.lost = 0;
    }
    if (to.answers.length > 0) this.#sendFirstAnswers(to);
    this.#sendLog(to);
    if (!writer.isEmpty) this.#flushFrame(to);
  }

  /** Whether the peer has shown, in its current subscription, that it has a rumor with at least this reach. */
  hasConfirmed({ column, openedAt }: Peer, id: Uint8Array, reach: number): boolean {
    const rumors = this.#rumors;
    const slot = rumors.find(id, 0);
    if (slot < 0 || rumors.numbers[slot]! <= openedAt) return false;
    return rumors.isSettled(slot, column) && rumors.toldOf(slot, column) >= reach;
  }

  endTurn(): void {
    this.served = this.#log.written;
    this.#known = this.#knownNow;
  }

  /**
   * Sends or offers rumors from the topic's log while the subscriber's window has room: new ones, missed ones, and
   * those whose remaining hops were raised since they were sent.
   */
  #sendLog(to: Peer): void {
    const rumors = this.#rumors;
    for (
      let number = rumors.from(to.next);
      number <= this.#log.written && to.hasRoom;
      number = rumors.from(number + 1)
    ) {
      to.next = number + 1;
      const slot = rumors.slotOf(number);
      const told = rumors.toldOf(slot, to.column);
      if (told >= rumors.reach[slot]! || rumors.hold[slot] !== Hold.none) continue;
      if (this.#reachFor(to, number, slot) === 0) continue;
      if (told === 0) to.told += 1;
      const record = told === 0 && this.#isSentWhole(number, slot) ? rumors.records[slot] : undefined;
      if (record !== undefined) this.#writeRumor(to, number, slot, record);
      else this.#writeHead(to, number, slot, OFFER);
    }
    // No Ack comes for calls that were withheld, or that the subscriber itself had sent.
    if (this.appLog !== undefined) this.#advanceCursor(to);
  }

  #reachFor(to: Peer, number: number, slot: number): number {
    const reach = this.#rumors.reach[slot]!;
    return number > to.openedAt ? reach : (this.appLog?.reachFor(to, this.#rumors.idOf(slot), reach, number) ?? reach);
  }

  /** The hops of a record. A rumor that was offered is sent even if it has been withheld since. */
  #hopsFor(to: Peer, number: number, slot: number): number {
    return Math.max(0, this.#reachFor(to, number, slot) - 1);
  }

  /**
   * Whether to send a subscriber the whole rumor at once, instead of announcing its id with an Offer. Small rumors are
   * sent whole. A large one is sent whole only if this node published it and has not sent it in an earlier turn, so
   * that no peer can have it yet.
   */
  #isSentWhole(number: number, slot: number): boolean {
    if (number > this.#known && this.#rumors.source[slot] === 0) return true;
    return this.#rumors.sizes[slot]! < (number > this.served ? this.#config.offerFromBytes : TINY_BYTES);
  }

  /** Sends the rumors that the subscriber asked for, in order. For a pal, each one that is gone counts as lost. */
  #sendWanted(to: Peer): void {
    let given = 0;
    for (; given < to.askedIds.length && to.hasRoomForWanted; given += 1)
      this.#sendWantedAnswer(to, to.askedIds[given]!);
    to.askedIds.splice(0, given);
    given = 0;
    for (; given < to.asked.length && to.hasRoomForWanted; given += 1) {
      const number = to.asked[given]!;
      const slot = this.#rumors.slotOf(number);
      const record = slot < 0 ? null : this.#log.read(slot);
      if (record === undefined) break;
      // The Ack of an empty record proves nothing.
      if (record === null) to.openedAt = this.#rumors.last;
      if (record === null && to.isDurable) to.lost += 1;
      if (record !== null) this.#writeRumor(to, number, slot, record);
      else if (slot >= 0) this.#writeHead(to, number, slot, RUMOR);
    }
    to.asked.splice(0, given);
  }

  /**
   * Answers a peer's Want for a rumor that is not in the topic's log. The rumor may be one that the app addressed to
   * this peer alone when it subscribed; such rumors are not logged, and are sent from memory. Otherwise this sends a
   * Rumor record without a body, which tells the peer that the rumor is no longer available.
   */
  #sendWantedAnswer(to: Peer, id: Uint8Array): void {
    const answer = to.offeredAnswer(id);
    if (!writer.hasRoom(answer?.record.length ?? HEAD_BYTES)) this.#flushFrame(to);
    if (answer === undefined) writer.head(RUMOR, 0, 0, id);
    else writer.rumor(answer.record, answer.hops);
    to.addInFlight(0, 0);
  }

  #sendFirstAnswers(to: Peer): void {
    let told = 0;
    for (; told < to.answers.length && to.hasRoom; told += 1) {
      const answer = to.answers[told]!;
      const { record, hops } = answer;
      if (!writer.hasRoom(record.length)) this.#flushFrame(to);
      if (record.length < TINY_BYTES) writer.rumor(record, hops);
      else writer.head(OFFER, hops, record.length, record, ID_AT);
      to.offerAnswer(answer);
      to.addInFlight(0, 0);
    }
    to.answers.splice(0, told);
  }

  #writeRumor(to: Peer, number: number, slot: number, record: Uint8Array): void {
    const reach = this.#rumors.reach[slot]!;
    if (!writer.hasRoom(record.length)) this.#flushFrame(to);
    writer.rumor(record, this.#hopsFor(to, number, slot));
    this.#noteSent(to, number, slot, reach);
  }

  /** Writes a record without a body: an Offer, or an empty Rumor, which says that this node no longer has the rumor. */
  #writeHead(to: Peer, number: number, slot: number, kind: number): void {
    const reach = this.#rumors.reach[slot]!;
    if (!writer.hasRoom(HEAD_BYTES)) this.#flushFrame(to);
    const bytes = kind === OFFER ? this.#rumors.sizes[slot]! : 0;
    writer.head(kind, this.#hopsFor(to, number, slot), bytes, this.#rumors.idOf(slot));
    this.#noteSent(to, number, slot, reach);
  }

  #noteSent(to: Peer, number: number, slot: number, reach: number): void {
    // If tracing is on, report that the rumor was sent to this peer, unless it has already gone to the peer with the
    // same hop count. So an Offer that is followed by the rumor itself is reported only once.
    if (this.trace !== undefined && this.#rumors.toldOf(slot, to.column) !== reach)
      this.trace('went', this.#rumors.idOf(slot), to, reach - 1, false);
    to.addInFlight(number, reach);
    this.#rumors.markInFlight(slot, to.column, reach);
  }

  #flushFrame(to: Peer): void {
    to.isStalled = !this.#port.send(to, writer.take());
  }

  /**
   * Queues a subscriber's Want. A rumor is sent from the topic's log only if it was offered to this peer, and that
   * Offer is still unacknowledged. Any other rumor in the log is not meant for the peer, or the peer has it already.
   */
  #onWant(from: Peer, record: RumorFrameReader): void {
    if (from.asked.length + from.askedIds.length >= MAX_IN_FLIGHT)
      throw new RangeError('wants more than it was offered');
    // The journal may have dropped a rumor that the app's log still has.
    const isAnswer = this.appLog !== undefined && from.offeredAnswer(record.id) !== undefined;
    const slot = isAnswer ? -1 : this.#rumors.find(record.bytes, record.idAt);
    if (slot >= 0 && !this.#rumors.isSettled(slot, from.column)) from.asked.push(this.#rumors.numbers[slot]!);
    else from.askedIds.push(record.id);
  }

  #onAck(from: Peer, count: number): void {
    const rumors = this.#rumors;
    const acked = from.acked + ((count - from.acked) >>> 0);
    if (acked > from.sent) throw new RangeError('acknowledges what was not sent');
    for (; from.acked < acked; from.acked += 1) {
      const slot = rumors.slotOf(from.numberAt(from.acked));
      if (slot < 0) continue;
      if (this.trace !== undefined && !rumors.isSettled(slot, from.column))
        this.trace('arrived', rumors.idOf(slot), from, 0, false);
      rumors.settle(slot, from.column, from.toldAt(from.acked));
    }
    from.dropAnswered();
    this.#advanceCursor(from);
  }

  #advanceCursor(from: Peer): void {
    const rumors = this.#rumors;
    for (let number = rumors.from(from.cursor + 1); ; number = rumors.from(number + 1)) {
      const isSettled = number < from.next && this.#isDone(from, rumors.slotOf(number));
      if (!isSettled) return void (from.cursor = Math.max(from.cursor, Math.min(number, from.next) - 1));
    }
  }

  #isDone({ column }: Peer, slot: number): boolean {
    return this.#rumors.hold[slot] !== Hold.waits && this.#rumors.isSettled(slot, column);
  }
}
