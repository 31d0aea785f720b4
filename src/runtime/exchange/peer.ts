/**
 * The per-peer state of the exchange: the peer's cursor in the log, and a sliding window with cumulative Acks in each
 * direction. Every Rumor and Offer has an implicit sequence number within its subscription. Sans-I/O.
 */
import { assert } from '../../base/errors.ts';
import { ACK_AT, ACK_DELAY_MS, ID_AT, keyOf } from './rumor-frame-format.ts';

/**
 * The flow-control window: the most records that may be sent to a peer and not yet acknowledged (our choice). A busy
 * node sends this many in several turns of its event loop. A slower peer receives the rest later, from the log.
 */
const WINDOW = 2_048;
/**
 * The hard bound on unacknowledged records to one peer. It exceeds the flow-control window, because the reply to a Want
 * must fit even when Offers fill that window.
 */
export const MAX_IN_FLIGHT: number = 2 * WINDOW;
/**
 * The initial capacity of the ring buffer that tracks the rumors and rumor announcements (Offers) that were sent to a
 * peer and are not acknowledged yet. It doubles as needed.
 */
const INITIAL_RING_SIZE = 64;
/** A pal's cursor is saved when it has moved this far. After a crash, up to this many rumors are offered again. */
const SAVE_CURSOR_AT = 64;

/**
 * A rumor that the app sends to one new subscriber alone, such as its current state. It need not be in the topic's log.
 */
export interface FirstAnswer {
  /** The encoded rumor, as a Rumor record of a frame (rumor-frame-format.ts). */
  readonly record: Uint8Array;
  readonly hops: number;
}

/** A rumor that the peer offered while this node was missing it. */
export interface OpenOffer {
  readonly id: Uint8Array;
  /**
   * The offered rumor's sequence number in this node's log of the topic, once the rumor has arrived. It is `undefined`
   * while this node is still waiting for the rumor, and 0 if no peer can supply it any more.
   */
  readonly number: number | undefined;
}

export class Peer {
  readonly id: string;
  /** The peer's index in the matrices of `RumorTable`, which have a row for each rumor and a column for each peer. */
  readonly column: number;
  /** The user added this peer as a pal. */
  isPal: boolean;
  /** The peer subscribes to this node. */
  isSubscriber = false;
  /** The peer is a pal whose subscription outlives its link, so rumors are retained for it while it is offline. */
  isDurable = false;
  /** Its durable subscription ended because `tell` stopped admitting it. */
  isBarred = false;
  /** This node subscribes to the peer. */
  isSubscribedTo = false;
  /** Backpressure: the link to the peer is full. */
  isStalled = false;
  /** The peer's position in the topic's numbered log: up to here, it has every rumor that it is meant to receive. */
  cursor: number;
  /** The last value of {@link cursor} that was written to the journal. */
  savedCursor: number = -Infinity;
  /** The number of the next rumor to consider for sending. */
  next: number;
  /** How many rumors were evicted before this pal received them. Reset once a Lost record tells the pal the count. */
  lost = 0;
  /** When the peer's last subscription ended, in ms since 1970. */
  awaySinceMs = 0;
  /**
   * The number of the rumor in the topic's log after which the peer's subscription began. The peer is not owed that
   * rumor or earlier ones.
   */
  since: number;
  /** The number of the newest rumor when the peer's current subscription opened. */
  openedAt = 0;
  /** The cursor that recovery read from the journal; 0 if there was none. */
  restoredTo = 0;

  // The next four fields are counters for metrics. They start at zero when the exchange first creates its state for
  // this peer.
  /** Rumors sent or offered to the peer. */
  told = 0;
  /** The count of rumors that this peer delivered before any other peer did. */
  heard = 0;
  /**
   * The number of rumors that this peer sent or offered when this node already had them. Each rumor counts at most
   * once.
   */
  copies = 0;
  /** Rumors that did not have to be sent, because the peer had them. */
  spared = 0;

  // The fields below track sending to the peer. `sent` counts the Rumor and Offer records that this node has sent since
  // the peer last subscribed, and `acked` counts those that the peer has acknowledged.
  sent = 0;
  acked = 0;
  /**
   * A ring buffer of the Rumors and Offers that the peer has not acknowledged yet, indexed by their sequence numbers in
   * the subscription. It holds each rumor's number in the topic's log. The parallel ring `#told` has the hop count with
   * which each was sent, plus 1.
   */
  #numbers = new Float64Array(INITIAL_RING_SIZE);
  #told = new Uint8Array(INITIAL_RING_SIZE);
  /**
   * The rumors that the peer has requested with a Want and not been sent yet, by their numbers in the topic's log.
   * Requested rumors that are not in that log are in `askedIds`, by id.
   */
  readonly asked: number[] = [];
  readonly askedIds: Uint8Array[] = [];
  /**
   * The queue of rumors that the app's `onWatch` addressed to this new subscriber alone (first answers). They wait here
   * until the subscriber's flow-control window has room for them.
   */
  readonly answers: FirstAnswer[] = [];
  /**
   * The app can send a new subscriber rumors that are for that subscriber alone ({@link FirstAnswer}). This is the
   * total size of such rumors in memory for this peer: those not sent yet, and those that were offered and may be
   * requested.
   */
  answerBytes = 0;
  /**
   * The rumors that the app addressed to this new subscriber alone, and that were offered to it and may still be
   * requested, by id. `#offeredOrder` lists them by sequence number.
   */
  readonly #offered = new Map<string, FirstAnswer>();
  readonly #offeredOrder: { readonly sequence: number; readonly key: string; readonly bytes: number }[] = [];

  // The state for receiving from the peer. Sequence numbers count from the start of this node's subscription.
  received = 0;
  /**
   * Two counts of the Rumor and Offer records received from the peer. `recorded` is how many had arrived when the
   * latest write to the journal began. When that write completes, the count is copied to the next field, `written`.
   * This node acknowledges no more than `written` records, so that it never acknowledges a rumor that is not on disk
   * yet.
   */
  recorded = 0;
  written = 0;
  #acknowledged = 0;
  ackDueMs: number = Infinity;
  /**
   * The records received from the peer up to this sequence number are acknowledged without the usual delay, because the
   * peer is waiting for that Ack.
   */
  #urgentTo = 0;
  /**
   * The Offers received from the peer whose rumors this node is still missing. The parallel array `#openSequences`
   * holds each Offer's position in the stream of records from that peer. This node's cumulative Ack must stop before
   * the earliest such Offer, because once an Offer is acknowledged, the peer no longer answers a Want for its rumor.
   */
  readonly #open: OpenOffer[] = [];
  readonly #openSequences: number[] = [];
  /** The rumors to request from the peer in the next frame. */
  readonly asks: OpenOffer[] = [];
  /**
   * The peer let a Want time out. Until this time, a rumor that is requested from this peer is also requested from a
   * second one.
   */
  unreliableUntilMs = 0;

  constructor(id: string, column: number, isPal: boolean, cursor: number) {
    this.id = id;
    this.column = column;
    this.isPal = isPal;
    this.since = this.cursor = cursor;
    this.next = cursor + 1;
  }

  get hasRoom(): boolean {
    return this.sent - this.acked < WINDOW && !this.isStalled;
  }

  /**
   * Whether a rumor that the peer has requested with a Want may be sent now: the link is not full, and fewer than
   * {@link MAX_IN_FLIGHT} records await the peer's Ack.
   */
  get hasRoomForWanted(): boolean {
    return this.sent - this.acked < MAX_IN_FLIGHT && !this.isStalled;
  }

  /**
   * Whether this peer's position in the topic's log of rumors should be saved to the journal again: the peer is a pal
   * whose subscription outlives its link, and `cursor` is at least {@link SAVE_CURSOR_AT} rumors past the position that
   * was last saved.
   */
  hasMoved(cursor: number): boolean {
    return this.isDurable && cursor >= this.savedCursor + SAVE_CURSOR_AT;
  }

  /**
   * Rewinds the peer's cursor to just before a rumor that the cursor has passed, but that must now be sent. This
   * happens when the rumor's forwarding delay (proxy passing) ends, or when a duplicate raises its remaining hops. The
   * journal records raised hops too, so recovery repeats the rewind.
   */
  goBack(number: number): void {
    this.next = Math.min(this.next, number);
    this.cursor = Math.min(this.cursor, number - 1);
    this.savedCursor = Math.min(this.savedCursor, this.cursor);
  }

  /** Resets the sending window for a new subscription of the peer. */
  startSending(): void {
    this.isSubscriber = true;
    this.isStalled = false;
    this.next = this.cursor + 1;
    this.sent = this.acked = 0;
    this.forgetAnswers();
  }

  forgetAnswers(): void {
    this.asked.length = this.askedIds.length = this.answers.length = this.#offeredOrder.length = 0;
    this.answerBytes = 0;
    this.#offered.clear();
  }

  /** Resets the receiving window for a new subscription to the peer. */
  startReceiving(): void {
    this.isSubscribedTo = true;
    this.received = this.recorded = this.written = this.#acknowledged = this.#urgentTo = 0;
    this.ackDueMs = Infinity;
    this.#open.length = this.#openSequences.length = this.asks.length = 0;
  }

  /**
   * Gives an outgoing Rumor or Offer the next sequence number, and remembers it until the peer acknowledges it.
   * @param number the rumor's number in the topic's log; 0 for a rumor that is not sent from that log, such as one that
   *   the app addressed to this subscriber alone
   * @param told the hops that the rumor will have left at the peer, plus 1, because the rumor table uses 0 to mean that
   *   a peer lacks the rumor. Pass 0 if `number` is 0
   */
  addInFlight(number: number, told: number): void {
    if (this.sent - this.acked === this.#told.length) this.#grow();
    const at = this.sent % this.#told.length;
    this.#numbers[at] = number;
    this.#told[at] = told;
    this.sent += 1;
  }

  /**
   * Retains a rumor that the app sends to this new subscriber alone, so that a Want for it can be answered. Call this
   * just before {@link addInFlight} gives the rumor's Offer a sequence number.
   */
  offerAnswer(answer: FirstAnswer): void {
    const key = keyOf(answer.record, ID_AT);
    this.#offered.set(key, answer);
    this.#offeredOrder.push({ sequence: this.sent, key, bytes: answer.record.length });
  }

  /** Finds a rumor that the app addressed to this new subscriber alone, if its Offer is not acknowledged yet. */
  offeredAnswer(id: Uint8Array): FirstAnswer | undefined {
    return this.#offered.get(keyOf(id, 0));
  }

  /**
   * Frees the first answers (rumors that the app sent to this subscriber alone) whose Offers the subscriber has
   * acknowledged. They were retained only in case it requested them with a Want, which it does not do after its Ack.
   */
  dropAnswered(): void {
    for (
      let oldest = this.#offeredOrder[0];
      oldest !== undefined && oldest.sequence < this.acked;
      oldest = this.#offeredOrder[0]
    ) {
      this.answerBytes -= oldest.bytes;
      this.#offered.delete(oldest.key);
      this.#offeredOrder.shift();
    }
  }

  /**
   * Looks up a Rumor or Offer record that this node has sent to the peer, and that the peer has not yet acknowledged.
   * @param sequence the record's position among the records sent to this peer
   * @returns the number that the record's rumor has in this node's log of the topic
   */
  numberAt(sequence: number): number {
    return this.#numbers[sequence % this.#numbers.length]!;
  }

  toldAt(sequence: number): number {
    return this.#told[sequence % this.#told.length]!;
  }

  /**
   * Waives the Ack delay for the records received so far: they are acknowledged as soon as they are on disk.
   * @returns whether any received record is unacknowledged
   */
  expediteAck(): boolean {
    this.#urgentTo = this.received;
    return this.received > this.#acknowledged;
  }

  /**
   * The number of the peer's offers that cannot be acknowledged yet, because their rumors are not on this node's disk.
   */
  get openCount(): number {
    return this.#open.length;
  }

  /**
   * Notes that the last received record is an Offer of a rumor that this node is missing. The cumulative Ack stops
   * before that Offer while the rumor is still wanted.
   * @throws RangeError when the peer has more than {@link MAX_IN_FLIGHT} such Offers outstanding
   */
  wait(wanted: OpenOffer): void {
    if (this.#open.length >= MAX_IN_FLIGHT) throw new RangeError('more offers than the window has places');
    this.#open.push(wanted);
    this.#openSequences.push(this.received);
  }

  /**
   * Decides whether to send the peer a cumulative Ack now, or to delay it so that it covers more records.
   * @param written the number of the newest rumor on disk
   * @param isFree another frame is leaving, on which the Ack can piggyback
   * @returns the record count to acknowledge now; `undefined` if the Ack can wait
   */
  ack(written: number, nowMs: number, isFree: boolean): number | undefined {
    if (this.#open.length > 0) this.#close(written);
    const count = Math.min(this.written, this.#openSequences.length > 0 ? this.#openSequences[0]! - 1 : this.received);
    const more = count - this.#acknowledged;
    if (more <= 0) return undefined;
    if (this.ackDueMs === Infinity) this.ackDueMs = nowMs + ACK_DELAY_MS;
    const isUrgent = this.#acknowledged < this.#urgentTo;
    if (!isFree && !isUrgent && more < ACK_AT && nowMs < this.ackDueMs) return undefined;
    assert(count <= this.received, 'we acknowledge only what the peer has sent');
    this.#acknowledged = count;
    this.ackDueMs = Infinity;
    return count;
  }

  #close(written: number): void {
    let done = 0;
    while ((this.#open[done]?.number ?? Infinity) <= written) done += 1;
    this.#open.splice(0, done);
    this.#openSequences.splice(0, done);
  }

  #grow(): void {
    const [numbers, told] = [this.#numbers, this.#told];
    const size = 2 * told.length;
    this.#numbers = new Float64Array(size);
    this.#told = new Uint8Array(size);
    for (let sequence = this.acked; sequence < this.sent; sequence += 1) {
      this.#numbers[sequence % size] = numbers[sequence % told.length]!;
      this.#told[sequence % size] = told[sequence % told.length]!;
    }
  }
}
