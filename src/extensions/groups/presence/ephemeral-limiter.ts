/**
 * Rate limiting and replay protection for ephemeral messages: each device has a token bucket, and its messages are
 * refused if their timestamps are too far behind its latest. docs/protocol/ephemeral.md has the rules. Sans-I/O.
 */
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { TokenBucket } from '../../../base/util/token-bucket.ts';

/** The most ephemeral messages that one device may send in a burst, and then in each second (our choice). */
export const BURST = 200;
const PER_SECOND = 50;
/** How far a number may be behind the device's highest, in ms: the delays of two paths in a group differ by less. */
const LATE_MS = 5_000;
/** A number this close to the local clock counts as current, in ms (our choice: correct clocks are closer). */
const NOW_MS = 60_000;
/** A number this far behind the local clock is stale, in ms: twice the clock skew that neighbours may have. */
const OLD_MS: number = 48 * 3_600_000;
/** The most devices that are tracked: more than a group has. */
const MAX_DEVICES = 1_024;

interface Share {
  readonly budget: TokenBucket;
  /** The highest number so far. Numbers are times by the device's clock. */
  highest: number;
  /** The first and the highest number since the device's clock was last set back. */
  first: number;
  last: number;
}

export class EphemeralLimiter {
  readonly #shares = new Map<string, Share>();

  /** Whether to accept another ephemeral message of the device. A stale number is refused as a possible replay. */
  admits(device: string, number: number, nowMs: number): boolean {
    const share = this.#shares.get(device) ?? {
      budget: new TokenBucket(PER_SECOND, BURST, nowMs),
      highest: 0,
      first: number,
      last: 0,
    };
    this.#shares.delete(device);
    this.#shares.set(device, share);
    keepNewest(this.#shares, MAX_DEVICES);
    if (share.budget.refill(nowMs) < 1 || number < nowMs - OLD_MS) return false;
    // After a correction of its clock, a device's numbers fall if it lacks its saved one, as on an old copy.
    const isSetBack = number < share.first - LATE_MS && isNow(number, nowMs);
    if (!isSetBack && !isInTurn(number, share, nowMs)) return false;
    if (isSetBack) Object.assign(share, { first: number, last: number });
    share.budget.take(1, nowMs);
    share.last = Math.max(share.last, number);
    share.highest = Math.max(share.highest, number);
    return true;
  }
}

function isInTurn(number: number, { highest, last }: Share, nowMs: number): boolean {
  if (number < last - LATE_MS) return false;
  // Messages from before the clock was set back could be replayed.
  return last === highest || number > highest || isNow(number, nowMs);
}

function isNow(number: number, nowMs: number): boolean {
  return Math.abs(number - nowMs) <= NOW_MS;
}
