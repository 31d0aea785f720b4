/**
 * Guards a capacity that strangers share. Identities cost nothing, so a quota for each cannot stop a flood. The last
 * quarter is therefore rationed by IP address range. Sans-I/O.
 */
import { keepNewest } from '../../../../base/util/fifo-eviction.ts';

export const UNRATIONED_SHARE = 0.75;
const MAX_RANGES = 16_384;

export class Headroom {
  readonly #capacity: number;
  readonly #ration: number;
  readonly #taken = new Map<string, number>();

  /** @param ration what one range may add to the last quarter between two calls of {@link renew} */
  constructor(capacity: number, ration: number) {
    [this.#capacity, this.#ration] = [capacity, ration];
  }

  /** Whether `range` may add `amount` to `used`. */
  allows(range: string, used: number, amount: number): boolean {
    if (this.#isFree(used, amount)) return true;
    return used + amount <= this.#capacity && (this.#taken.get(range) ?? 0) + amount <= this.#ration;
  }

  /** Like {@link allows}, and counts the amount against the ration. */
  take(range: string, used: number, amount: number): boolean {
    if (this.#isFree(used, amount)) return true;
    if (!this.allows(range, used, amount)) return false;
    keepNewest(this.#taken.set(range, (this.#taken.get(range) ?? 0) + amount), MAX_RANGES);
    return true;
  }

  #isFree(used: number, amount: number): boolean {
    return amount <= 0 || used + amount <= UNRATIONED_SHARE * this.#capacity;
  }

  renew(): void {
    this.#taken.clear();
  }
}
