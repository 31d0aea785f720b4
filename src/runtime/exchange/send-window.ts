/**
 * The sliding window of one subscription of a peer. Each Rumor and Offer has an implicit sequence number, and Acks are
 * cumulative: `acked <= sent <= acked + MAX_IN_FLIGHT`. Nothing is in flight or queued in a closed window. Only
 * `RumorSender` changes it, apart from {@link SendWindow.askById}. Sans-I/O.
 */
import { FirstAnswers } from './first-answers.ts';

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
/** The initial capacity of the ring of unacknowledged records. It doubles as needed. */
const INITIAL_RING_SIZE = 64;

export class SendWindow {
  isOpen: boolean;
  /** The number of the newest rumor when the subscription opened. Later ones need no second look at the trust. */
  openedAt: number;
  /** Backpressure: the link to the peer is full. */
  isStalled = false;
  sent = 0;
  acked = 0;
  /** The peer's unanswered Wants: rumor numbers for rumors in the log, and ids in `askedIds` for all others. */
  readonly asked: number[] = [];
  readonly askedIds: Uint8Array[] = [];
  answers: Readonly<FirstAnswers> = new FirstAnswers();
  /** The names in the latest Readers record, until it is ended. */
  #names: Uint8Array | undefined;
  /** Rings indexed by sequence number: the number of each unacknowledged rumor, and the reach that it was sent with. */
  #numbers = new Float64Array(INITIAL_RING_SIZE);
  #reaches = new Uint8Array(INITIAL_RING_SIZE);

  /** @param openedAt `undefined` for a peer that has never subscribed */
  constructor(openedAt: number | undefined) {
    this.isOpen = openedAt !== undefined;
    this.openedAt = openedAt ?? 0;
  }

  get hasRoom(): boolean {
    return this.sent - this.acked < WINDOW && !this.isStalled;
  }

  /** Sets the names for the next records. @returns whether the peer must be told */
  name(names: Uint8Array | undefined): boolean {
    const isNews = names !== this.#names;
    this.#names = names;
    return isNews;
  }

  /** Whether the reply to a Want may be sent now. */
  get hasRoomForWanted(): boolean {
    return this.sent - this.acked < MAX_IN_FLIGHT && !this.isStalled;
  }

  /** Gives a record the next sequence number. One that is not sent from the log has the number and the reach 0. */
  add(number = 0, reach = 0): void {
    if (this.sent - this.acked === this.#reaches.length) this.#grow();
    const at = this.sent % this.#reaches.length;
    this.#numbers[at] = number;
    this.#reaches[at] = reach;
    this.sent += 1;
  }

  /** Takes the records before the sequence number `count` out of flight. */
  release(count: number, each: (number: number, reach: number) => void): void {
    for (; this.acked < count; this.acked += 1) {
      const at = this.acked % this.#reaches.length;
      each(this.#numbers[at]!, this.#reaches[at]!);
    }
  }

  stall(isStalled: boolean): void {
    this.isStalled = isStalled;
  }

  /** The Acks so far prove nothing about the rumors up to this number. */
  reopenAt(number: number): void {
    this.openedAt = number;
  }

  /** The rumor leaves the log. A Want for it still needs an answer, or it would hold back all Acks. */
  askById(number: number, id: Uint8Array): void {
    const index = this.asked.indexOf(number);
    if (index < 0) return;
    this.asked.splice(index, 1);
    this.askedIds.push(id.slice());
  }

  /** @param unsent called with each record in flight, which may not have arrived */
  close(unsent: (number: number) => void): void {
    this.isOpen = false;
    this.asked.length = this.askedIds.length = 0;
    this.answers = new FirstAnswers();
    this.release(this.sent, unsent);
  }

  #grow(): void {
    const [numbers, reaches] = [this.#numbers, this.#reaches];
    const size = 2 * reaches.length;
    this.#numbers = new Float64Array(size);
    this.#reaches = new Uint8Array(size);
    for (let sequence = this.acked; sequence < this.sent; sequence += 1) {
      this.#numbers[sequence % size] = numbers[sequence % reaches.length]!;
      this.#reaches[sequence % size] = reaches[sequence % reaches.length]!;
    }
  }
}
