/**
 * Guards a capacity that strangers share. Identities cost nothing, so a quota for each cannot stop a flood. The last
 * quarter is therefore rationed by IP address range. Sans-I/O.
 */
import { keepNewest } from '../../../base/util/fifo-eviction.ts';

const UNRATIONED_SHARE = 0.75;
const MAX_RANGES = 16_384;

export class Headroom {
  readonly #capacity: number;
  readonly #ration: number;
  readonly #taken = new Map<string, number>();

  /** @param ration what one range may add to the last quarter between two calls of {@link renew} */
  constructor(capacity: number, ration: number) {
    [this.#capacity, this.#ration] = [capacity, ration];
  }

  /** Whether `range` may add `amount` to `used`. If so, the amount counts against its ration. */
  take(range: string, used: number, amount: number): boolean {
    if (amount <= 0 || used + amount <= UNRATIONED_SHARE * this.#capacity) return true;
    const taken = (this.#taken.get(range) ?? 0) + amount;
    if (used + amount > this.#capacity || taken > this.#ration) return false;
    keepNewest(this.#taken.set(range, taken), MAX_RANGES);
    return true;
  }

  renew(): void {
    this.#taken.clear();
  }
}
