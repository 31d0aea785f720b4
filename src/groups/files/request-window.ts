/**
 * How much to ask of one member at a time: enough to use the line, and so little that a chat message on it does not
 * wait. Pure.
 *
 * From the answers we learn how fast the line is, and how long it takes at least. What it brings in that time and a
 * little more is what we ask for. Only the best answers count, since a late one may just mean that a device was busy.
 * (The idea is that of BBR, the congestion control of TCP by Cardwell and others, 2016.)
 */

/** How long the queue on the line may be, in ms (our choice: nobody notices). */
const QUEUE_MS = 30;
/** Bytes of one question, at least and at most. The least takes 65 ms on a line of 1 Mbit/s. */
const MIN_REQUEST_BYTES: number = 8 * 1024;
const MAX_REQUEST_BYTES: number = 256 * 1024;
/** A small question counts as this much: at most 512 are open, and small pictures still use the line (our choice). */
const COUNTED_BYTES: number = 2 * 1024;
/** Questions that share the window. */
const REQUESTS_PER_WINDOW = 4;
const FIRST_WINDOW: number = REQUESTS_PER_WINDOW * MIN_REQUEST_BYTES;
/** Two questions, or the line would rest between them. */
const MIN_WINDOW: number = 2 * MIN_REQUEST_BYTES;
/** A crash may lose this much (our choice: half a percent of a film). */
const MAX_WINDOW: number = REQUESTS_PER_WINDOW * MAX_REQUEST_BYTES;
/**
 * Over a friend who carries. Such links begin fast, and then slow down to 128 KiB a second. By then, a larger window
 * would block them for seconds.
 */
const RELAYED_WINDOW: number = 3 * MIN_REQUEST_BYTES;
/** How many times more slowly the window grows once there was a queue. */
const GROWTH_DIVISOR = 4;
/** Answers count for one to two of these times, in ms: a phone that leaves the house has another line. */
const SAMPLE_PERIOD_MS = 3_000;

/** The best answers of a while. */
interface Best {
  bytesPerMs: number;
  waitMs: number;
}

export class RequestWindow {
  /** Since when the member is online. */
  sinceMs: number | undefined;
  /** A friend carries the link. */
  isRelayed = false;
  #window = FIRST_WINDOW;
  #askedBytes = 0;
  #gotBytes = 0;
  #now: Best = { bytesPerMs: 0, waitMs: Infinity };
  #before: Best = this.#now;
  #sinceMs = -Infinity;
  /** There was a queue, once, and for the last answer. */
  #isFull = false;
  #isLate = false;

  /** How many bytes to ask for now, at most. 0: wait for an answer. */
  get room(): number {
    const window = this.isRelayed ? Math.min(this.#window, RELAYED_WINDOW) : this.#window;
    const bytes = Math.min(MAX_REQUEST_BYTES, Math.max(MIN_REQUEST_BYTES, Math.floor(window / REQUESTS_PER_WINDOW)));
    return this.#askedBytes === 0 || this.#askedBytes + bytes <= window ? bytes : 0;
  }

  /** @returns for {@link got}: the bytes that came before this question */
  asked(bytes: number): number {
    this.#askedBytes += roomFor(bytes);
    return this.#gotBytes;
  }

  /** An answer begins to come. @param waitedMs since we asked */
  began(waitedMs: number): void {
    this.#now.waitMs = Math.min(this.#now.waitMs, waitedMs);
    this.#isLate = waitedMs - this.#waitMs > QUEUE_MS;
    this.#isFull ||= this.#isLate;
  }

  /** A whole answer is here. @param tookMs since we asked */
  got(bytes: number, bytesBefore: number, tookMs: number, nowMs: number): void {
    this.ended(bytes);
    this.#gotBytes += bytes;
    if (nowMs - this.#sinceMs > SAMPLE_PERIOD_MS) {
      this.#before = this.#now;
      this.#now = { bytesPerMs: 0, waitMs: Infinity };
      this.#sinceMs = nowMs;
    }
    this.#now.bytesPerMs = Math.max(this.#now.bytesPerMs, (this.#gotBytes - bytesBefore) / Math.max(1, tookMs));
    const bytesPerMs = Math.max(this.#now.bytesPerMs, this.#before.bytesPerMs);
    const fits = bytesPerMs * (this.#waitMs + QUEUE_MS);
    // At first it doubles with each round trip.
    const more = this.#isLate ? 0 : this.#window + (this.#isFull ? bytes / GROWTH_DIVISOR : bytes);
    this.#window = Math.min(MAX_WINDOW, Math.max(MIN_WINDOW, fits, more));
  }

  /** No answer comes. */
  ended(bytes: number): void {
    this.#askedBytes -= roomFor(bytes);
  }

  get #waitMs(): number {
    return Math.min(this.#now.waitMs, this.#before.waitMs);
  }
}

function roomFor(bytes: number): number {
  return Math.max(COUNTED_BYTES, bytes);
}
