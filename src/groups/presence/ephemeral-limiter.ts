/** Gives each member of a group a fair share of what only matters now: cursors, typing, signs of life. Pure. */
import { keepNewest } from '../../base/util/keep-newest.ts';
import { TokenBucket } from '../../base/util/token-bucket.ts';

/** What each device may send at once, and then in a second (our choice). */
export const BURST = 200;
const PER_SECOND = 50;
/** Numbers may be this far behind the highest one, in ms: two ways through the group differ by less. */
const LATE_MS = 5_000;
/** A number this close to our time is of a message from now, in ms (our choice: clocks that are right are closer). */
const NOW_MS = 60_000;
/** A number this far behind our time is of an old message, in ms: twice as far as neighbours' clocks may be apart. */
const OLD_MS: number = 48 * 3_600_000;
/** Devices that we remember: more than a group has. */
const MAX_DEVICES = 1_024;

interface Share {
  readonly budget: TokenBucket;
  /** The highest number so far. Numbers are times by the device's clock. */
  highest: number;
  /** The first and the highest one since that clock was last set back. */
  first: number;
  last: number;
}

export class EphemeralLimiter {
  readonly #shares = new Map<string, Share>();

  /** Whether to take another one of that device. Old ones are refused, since somebody may have recorded them. */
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
    // Devices of the first version number by their clock alone, so their numbers fall when it is set right.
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
  // Somebody may have recorded messages from before the clock was set back.
  return last === highest || number > highest || isNow(number, nowMs);
}

function isNow(number: number, nowMs: number): boolean {
  return Math.abs(number - nowMs) <= NOW_MS;
}
