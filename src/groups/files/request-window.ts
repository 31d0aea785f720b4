/**
 * Congestion control for downloads from one member: the window of requested bytes is large enough to fill the link, and
 * small enough that a chat message on it does not wait. Sans-I/O.
 *
 * The window is the bandwidth-delay product plus a short queue, as in BBR (Cardwell and others, 2016). Bandwidth and
 * delay are the best values among recent responses, since a late one may only mean that a device was busy.
 */

/**
 * The queueing delay that a download may add to the link, in ms (our choice). A chat message that waits this long
 * behind file data does not feel late.
 */
const QUEUE_MS = 30;
/** The bounds on the bytes of one request. The smallest takes 65 ms on a link of 1 Mbit/s. */
const MIN_REQUEST_BYTES: number = 8 * 1024;
const MAX_REQUEST_BYTES: number = 256 * 1024;
/**
 * Each request counts as at least this many bytes against the flow-control window. That limits the open requests to 512
 * in the largest window, which is still enough for many small images to fill the link (our choice).
 */
const COUNTED_BYTES: number = 2 * 1024;
/** The congestion window (the limit on bytes requested and not yet received) is divided into this many requests. */
const REQUESTS_PER_WINDOW = 4;
const FIRST_WINDOW: number = REQUESTS_PER_WINDOW * MIN_REQUEST_BYTES;
/**
 * The lowest limit on the bytes requested from one member and not yet received. It allows two requests at once, since
 * with only one the link would idle between a response and the next request.
 */
const MIN_WINDOW: number = 2 * MIN_REQUEST_BYTES;
/**
 * The most bytes that a download may have requested from one member and not yet received: 1 MiB (our choice). A crash
 * may lose that much of a download.
 */
const MAX_WINDOW: number = REQUESTS_PER_WINDOW * MAX_REQUEST_BYTES;
/**
 * On a relayed link, the most bytes that may be requested and not yet received. Such links start fast, and are then
 * throttled to 128 KiB a second. At that rate, more pending bytes would block the link for seconds.
 */
const RELAYED_WINDOW: number = 3 * MIN_REQUEST_BYTES;
/**
 * Once a response has been delayed by queueing on the link, the congestion window (the limit on bytes requested and not
 * yet received) grows this many times more slowly.
 */
const GROWTH_DIVISOR = 4;
/**
 * The period of the bandwidth and delay samples, in ms. A sample expires after one to two periods, since a phone may
 * move to another network.
 */
const SAMPLE_PERIOD_MS = 3_000;

/**
 * The best measurements of the link to one member, taken during a few seconds of downloading files: the highest
 * bandwidth, and the shortest time from a request to the first bytes of its response.
 */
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
  /**
   * `#isFull`: some response so far was delayed by queueing on the link, which ends slow start, as in TCP. `#isLate`:
   * the last response was delayed in that way.
   */
  #isFull = false;
  #isLate = false;

  /** The most bytes to request now. 0 means that too many requested bytes have yet to arrive. */
  get room(): number {
    const window = this.isRelayed ? Math.min(this.#window, RELAYED_WINDOW) : this.#window;
    const bytes = Math.min(MAX_REQUEST_BYTES, Math.max(MIN_REQUEST_BYTES, Math.floor(window / REQUESTS_PER_WINDOW)));
    return this.#askedBytes === 0 || this.#askedBytes + bytes <= window ? bytes : 0;
  }

  /**
   * Adds a new request to the count of bytes that were requested and not yet received.
   * @returns the total bytes received from the member so far. Pass it to {@link got} with the response, for the
   *   bandwidth estimate
   */
  asked(bytes: number): number {
    this.#askedBytes += roomFor(bytes);
    return this.#gotBytes;
  }

  /**
   * Measures the link's delay. Call it when the first bytes of a response arrive.
   * @param waitedMs the time since the request
   */
  began(waitedMs: number): void {
    this.#now.waitMs = Math.min(this.#now.waitMs, waitedMs);
    this.#isLate = waitedMs - this.#waitMs > QUEUE_MS;
    this.#isFull ||= this.#isLate;
  }

  /**
   * Call it when a response is complete. Updates the bandwidth estimate, and with it the limit on the bytes that may be
   * requested and not yet received.
   * @param tookMs the time since the request
   */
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
    // Slow start, as in TCP: the congestion window doubles with each round trip, until a response is delayed by
    // queueing on the link.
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
