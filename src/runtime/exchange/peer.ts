/**
 * How far one peer is with the rumors of a topic: what it was sent, what it acknowledged, and what it is still owed.
 * Pure.
 */
import { assert } from '../../base/errors.ts';
import { ACK_AT, ACK_DELAY_MS, ID_AT, keyOf } from './wire.ts';

/**
 * Places sent and not acknowledged (our choice: several turns of a busy node). Past it the peer reads too slowly, and
 * gets the rest later, from the log.
 */
const WINDOW = 2_048;
/**
 * Places for everything sent and not acknowledged. A rumor that the peer asks for needs one, even when offers fill the
 * window.
 */
export const MAX_IN_FLIGHT: number = 2 * WINDOW;
/** Memory for the places of a quiet subscription. Doubles as needed. */
const INITIAL_RING_SIZE = 64;
/** A pal's cursor is saved when it has moved this far. After a crash, up to this many rumors are offered again. */
const SAVE_CURSOR_AT = 64;

/** A rumor for one new subscriber. The log need not have it. */
export interface FirstAnswer {
  /** In the layout of the journal. */
  readonly record: Uint8Array;
  readonly hops: number;
}

/** A rumor that the peer offered and we lacked then. */
export interface OpenOffer {
  readonly id: Uint8Array;
  /** The rumor's number once we have it; 0: no peer has it any more. */
  readonly number: number | undefined;
}

export class Peer {
  readonly id: string;
  /** Its column in the table of rumors and peers. */
  readonly column: number;
  /** Our user added it. */
  isPal: boolean;
  /** It subscribes to us. */
  isSubscriber = false;
  /** It is a pal that subscribes to us, or did until its link went down. */
  isDurable = false;
  /** We subscribe to it. */
  isSubscribedTo = false;
  /** Its socket is full. */
  isStalled = false;
  /** The peer has every rumor up to this number that it is to get. */
  cursor: number;
  /** The cursor as the journal has it. */
  savedCursor: number = -Infinity;
  /** The next number to look at. */
  next: number;
  /** How many rumors it was owed that the log no longer has. */
  lost = 0;
  /** When its last subscription ended, ms. */
  awaySinceMs = 0;
  /** It began to listen after this number. */
  since: number;
  /** After a restart: it had everything up to this number that it was to get. */
  restoredTo = 0;

  // For people, since we know the peer.
  /** Rumors that we sent or offered. */
  told = 0;
  /** Rumors that it brought first. */
  heard = 0;
  /** Rumors that it brought when we had them. */
  copies = 0;
  /** Rumors that we did not have to send, since it had them. */
  spared = 0;

  // Sending. Places count from the start of its subscription.
  sent = 0;
  acked = 0;
  /** By place, as a ring: the number of the rumor, and the reach that we told the peer, plus 1. */
  #numbers = new Float64Array(INITIAL_RING_SIZE);
  #told = new Uint8Array(INITIAL_RING_SIZE);
  /** Rumors that it asked for: by number if they are in the log, otherwise by id. */
  readonly asked: number[] = [];
  readonly askedIds: Uint8Array[] = [];
  /** First answers that wait for room. */
  readonly answers: FirstAnswer[] = [];
  /** Bytes of first answers that wait, or that it may still ask for. */
  answerBytes = 0;
  /** First answers that it may still ask for, by id; and their places, in order. */
  readonly #offered = new Map<string, FirstAnswer>();
  readonly #offeredOrder: { readonly sequence: number; readonly key: string; readonly bytes: number }[] = [];

  // Receiving. Places count from the start of our subscription.
  received = 0;
  /** Places whose rumors are in the last part of the journal, and those that are on our disk. */
  recorded = 0;
  written = 0;
  #acknowledged = 0;
  ackDueMs: number = Infinity;
  /** The peer waits for the acknowledgement of the places up to this one, so it is not delayed. */
  #urgentTo = 0;
  /** Offers of rumors that we still lack, and their places. We acknowledge no place behind the first. */
  readonly #open: OpenOffer[] = [];
  readonly #openSequences: number[] = [];
  /** Rumors that we are about to ask it for. */
  readonly asks: OpenOffer[] = [];
  /** It kept us waiting: until then we ask others beside it. */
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

  /** Whether there is room for a rumor that it asked for. */
  get hasRoomForWanted(): boolean {
    return this.sent - this.acked < MAX_IN_FLIGHT && !this.isStalled;
  }

  /** Whether the cursor has moved far enough to be saved. */
  hasMoved(cursor: number): boolean {
    return this.isDurable && cursor >= this.savedCursor + SAVE_CURSOR_AT;
  }

  /**
   * Sends a rumor again, because it was released or has a longer reach. The journal has that too, so after a restart
   * the cursor goes back by itself.
   */
  goBack(number: number): void {
    this.next = Math.min(this.next, number);
    this.cursor = Math.min(this.cursor, number - 1);
    this.savedCursor = Math.min(this.savedCursor, this.cursor);
  }

  /** It subscribes. */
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

  /** We subscribe. */
  startReceiving(): void {
    this.isSubscribedTo = true;
    this.received = this.recorded = this.written = this.#acknowledged = this.#urgentTo = 0;
    this.ackDueMs = Infinity;
    this.#open.length = this.#openSequences.length = this.asks.length = 0;
  }

  /** A rumor takes the next place. @param number 0: a first answer that is not among the newest */
  addInFlight(number: number, told: number): void {
    if (this.sent - this.acked === this.#told.length) this.#grow();
    const at = this.sent % this.#told.length;
    this.#numbers[at] = number;
    this.#told[at] = told;
    this.sent += 1;
  }

  /** A first answer is offered at the next place. */
  offerAnswer(answer: FirstAnswer): void {
    const key = keyOf(answer.record, ID_AT);
    this.#offered.set(key, answer);
    this.#offeredOrder.push({ sequence: this.sent, key, bytes: answer.record.length });
  }

  /** The first answer with that id, if it was offered. */
  offeredAnswer(id: Uint8Array): FirstAnswer | undefined {
    return this.#offered.get(keyOf(id, 0));
  }

  /** Forgets first answers that the peer has acknowledged. */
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

  /** The rumor at a place that is not acknowledged yet. */
  numberAt(sequence: number): number {
    return this.#numbers[sequence % this.#numbers.length]!;
  }

  toldAt(sequence: number): number {
    return this.#told[sequence % this.#told.length]!;
  }

  /** Acknowledges what has come so far without delay, once it is on disk. @returns whether there is anything */
  expediteAck(): boolean {
    this.#urgentTo = this.received;
    return this.received > this.#acknowledged;
  }

  /** How many offers of the peer are open. */
  get openCount(): number {
    return this.#open.length;
  }

  /**
   * The last record that came offers a rumor that we lack.
   * @throws RangeError when the peer leaves more open than it may
   */
  wait(wanted: OpenOffer): void {
    if (this.#open.length >= MAX_IN_FLIGHT) throw new RangeError('more offers than the window has places');
    this.#open.push(wanted);
    this.#openSequences.push(this.received);
  }

  /**
   * @param written the newest rumor on our disk
   * @param isFree another frame leaves anyway
   * @returns the places to acknowledge now; `undefined` if that can wait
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
