/**
 * Schedules periodic key rotation: a month after the last one, or sooner if this device has waited in vain for one of
 * the current epoch secrets (docs/protocol/keys.md, "Rotation"). So a leaked secret is of use for about a month at
 * most.
 *
 * The month is measured by this device's clock. Other members accept a rotation on the strength of the `secret`
 * statement that announces it, without checking the time. So a wrong clock causes at most one rotation too many.
 * Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import { mix32 } from '../../base/random.ts';

const DAY_MS: number = 24 * 60 * 60 * 1000;
const MONTH_MS: number = 30 * DAY_MS;
/**
 * How long a device waits for a missing epoch secret before it rotates the group key itself, in ms (our choice). The
 * margin is wide, since an online member who has the secret sends it within seconds.
 */
const LACKING_MS: number = 10 * 60 * 1000;

/**
 * Records when the current group key came into use on this device. `secrets` identifies that key: it has the hashes of
 * the epoch secrets from which the key is derived, joined by commas. `sinceMs` is when this device first saw those
 * hashes.
 */
export type EpochStart = readonly [secrets: string, sinceMs: number];

export class RotationSchedule {
  readonly #our: PeerId;
  #since: EpochStart;
  #lackingMs = Infinity;

  constructor(our: PeerId, [secrets, sinceMs]: EpochStart = ['', Infinity]) {
    this.#our = our;
    this.#since = [secrets, sinceMs];
  }

  /**
   * Records the current epoch.
   * @param secrets the hashes of the current epoch secrets
   * @returns the value to save, if a new epoch has begun
   */
  observe(secrets: string, nowMs: number): EpochStart | undefined {
    const [before, sinceMs] = this.#since;
    // The group key rotates a month after its epoch began. If the clock was set back, the saved start of the epoch lies
    // in the future, and is reset to now.
    if (secrets === before && nowMs >= sinceMs) return undefined;
    this.#since = [secrets, nowMs];
    return this.#since;
  }

  /**
   * Whether this device should rotate the group key now.
   * @param hasAll whether it has all current epoch secrets
   * @param isCaughtUp whether it has caught up with a neighbour or a keeper
   */
  isDue(hasAll: boolean, isCaughtUp: boolean, nowMs: number): boolean {
    const [secrets, sinceMs] = this.#since;
    this.#lackingMs = hasAll ? Infinity : Math.min(this.#lackingMs, nowMs);
    // A pseudo-random fraction between 0 and 1, derived from this device's id and the hashes of the current epoch
    // secrets. A device rotates the group key once a month, or when it has waited too long for an epoch secret that it
    // lacks. This fraction adds jitter to both waits, so that the group's devices do not all rotate the key at once.
    const share = mix32(parseInt(this.#our.slice(0, 8), 16) ^ parseInt(`0${secrets.slice(0, 8)}`, 16)) / 2 ** 32;
    if (!hasAll) return nowMs >= this.#lackingMs + (1 + share) * LACKING_MS;
    return isCaughtUp && nowMs >= sinceMs + MONTH_MS + share * DAY_MS;
  }
}
