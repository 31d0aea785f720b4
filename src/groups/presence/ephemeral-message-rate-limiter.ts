/**
 * Rate limiting and replay protection for ephemeral messages: each device has a token bucket, and its messages are
 * refused if their timestamps are too far behind its latest. docs/protocol/ephemeral.md has the rules. Sans-I/O.
 */
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import { TokenBucket } from '../../base/util/token-bucket.ts';

/** The most ephemeral messages that one device may send in a burst, and then in each second (our choice). */
export const BURST = 200;
const PER_SECOND = 50;
/**
 * The allowance for ephemeral messages that arrive out of order, in ms. Each is numbered with a timestamp of its
 * author. A message that is more than this much older than the newest one received from that author is refused as a
 * possible replay. Messages that take different routes through a group are reordered by less than this.
 */
const LATE_MS = 5_000;
/**
 * An ephemeral message is numbered by its sender's clock. It counts as current if that number is within this many ms of
 * the local clock (our choice). Clocks that are set correctly differ by less.
 */
const NOW_MS = 60_000;
/**
 * An ephemeral message is rejected if its timestamp is more than this many ms behind the local clock. The limit is
 * twice the clock skew that is tolerated between neighbours.
 */
const OLD_MS: number = 48 * 3_600_000;
/** The most devices that are tracked: more than a group has. */
const MAX_DEVICES = 1_024;

interface Share {
  readonly budget: TokenBucket;
  /**
   * The highest timestamp of any ephemeral message that was accepted from the sending device. The timestamps come from
   * the sender's clock, and this value does not fall when that clock is set back.
   */
  highest: number;
  /**
   * `first` is the timestamp of the first ephemeral message that was accepted from the sending device, and `last` is
   * the highest timestamp accepted since. Both start over when a message shows that the device's clock was set back.
   */
  first: number;
  last: number;
}

export class EphemeralLimiter {
  readonly #shares = new Map<string, Share>();

  /**
   * Whether to accept another ephemeral message of the device.
   * @param number the message's timestamp. If it is too old, the message is refused as a possible replay
   */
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
    // Detect that the sender's clock was set back: the message's timestamp (`number`) is well before the first one
    // accepted from that sender, yet close to this device's current time. A sender that runs release 8aa7245 (group
    // protocol v1) takes its timestamps straight from its wall clock, so they jump backwards when that clock is
    // corrected, and its new messages would otherwise be refused as replays.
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
  // An ephemeral message's number is a timestamp from its author's clock. `highest` is the highest number ever accepted
  // from this author, and `last` the highest since that clock was last set back. If they differ, messages from before
  // the clock was set back have higher numbers than new ones, so an attacker could replay them and they would look new.
  // In that case a number is accepted only if it is close to this device's current time, or greater than `highest`.
  return last === highest || number > highest || isNow(number, nowMs);
}

function isNow(number: number, nowMs: number): boolean {
  return Math.abs(number - nowMs) <= NOW_MS;
}
