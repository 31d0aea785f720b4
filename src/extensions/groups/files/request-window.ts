/**
 * Congestion control for downloads from one member: the window of requested bytes is large enough to fill the link, and
 * small enough that a chat message on it does not wait. Sans-I/O.
 *
 * The window is the bandwidth-delay product plus a short queue, as in BBR (Cardwell and others, 2016). Bandwidth and
 * delay are the best values among recent responses, since a late one may only mean that a device was busy.
 */

/** The queueing delay that a download may add to the link, in ms (our choice: imperceptible). */
const QUEUE_MS = 30;
/** The bounds on the bytes of one request. The smallest takes 65 ms on a link of 1 Mbit/s. */
const MIN_REQUEST_BYTES: number = 8 * 1024;
const MAX_REQUEST_BYTES: number = 256 * 1024;
/** A small request counts as this many bytes: at most 512 are open, and small images fill the link (our choice). */
const COUNTED_BYTES: number = 2 * 1024;
/** The congestion window (the limit on bytes requested and not yet received) is divided into this many requests. */
const REQUESTS_PER_WINDOW = 4;
const FIRST_WINDOW: number = REQUESTS_PER_WINDOW * MIN_REQUEST_BYTES;
/** The smallest window has two requests, or the link would idle between them. */
const MIN_WINDOW: number = 2 * MIN_REQUEST_BYTES;
/** The largest window, which is as much as a crash may lose (our choice). */
const MAX_WINDOW: number = REQUESTS_PER_WINDOW * MAX_REQUEST_BYTES;
/** Relayed links are soon throttled to 128 KiB a second, so a larger window would block them for seconds. */
const RELAYED_WINDOW: number = 3 * MIN_REQUEST_BYTES;
/** The factor by which the window's growth slows once a queue has formed. */
const GROWTH_DIVISOR = 4;
/** A sample counts for one to two of these periods, in ms, since a phone may change networks. */
const SAMPLE_PERIOD_MS = 3_000;

/** The highest bandwidth and the lowest delay of one sample period. */
interface Best {
  bytesPerMs: number;
  waitMs: number;
}

export class RequestWindow {
  /** The time, in ms, at which this device first saw online the group member from which it requests file chunks. */
  sinceMs: number | undefined;
  /** True if the link to the member goes through a relay. */
  isRelayed = false;
  #window = FIRST_WINDOW;
  #askedBytes = 0;
  #gotBytes = 0;
  #now: Best = { bytesPerMs: 0, waitMs: Infinity };
  #before: Best = this.#now;
  #sinceMs = -Infinity;
  /** Whether a queue has ever formed, and whether the last response was delayed by one. */
  #isFull = false;
  #isLate = false;

  /** The most bytes to request now. 0 means that too many requested bytes have yet to arrive. */
  get room(): number {
    const window = this.isRelayed ? Math.min(this.#window, RELAYED_WINDOW) : this.#window;
    const bytes = Math.min(MAX_REQUEST_BYTES, Math.max(MIN_REQUEST_BYTES, Math.floor(window / REQUESTS_PER_WINDOW)));
    return this.#askedBytes === 0 || this.#askedBytes + bytes <= window ? bytes : 0;
  }

  /** Counts a request against the window. @returns the bytes received so far, to pass to {@link got} */
  asked(bytes: number): number {
    this.#askedBytes += roomFor(bytes);
    return this.#gotBytes;
  }

  /** Notes the first piece of a response. @param waitedMs the time since the request */
  began(waitedMs: number): void {
    this.#now.waitMs = Math.min(this.#now.waitMs, waitedMs);
    this.#isLate = waitedMs - this.#waitMs > QUEUE_MS;
    this.#isFull ||= this.#isLate;
  }

  /** Notes a complete response, and adapts the window. @param tookMs the time since the request */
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
    // Slow start: until a queue forms, the window doubles with each round trip.
    const more = this.#isLate ? 0 : this.#window + (this.#isFull ? bytes / GROWTH_DIVISOR : bytes);
    this.#window = Math.min(MAX_WINDOW, Math.max(MIN_WINDOW, fits, more));
  }

  /** Subtracts a finished or failed request from the count of bytes that were requested and not yet received. */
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
