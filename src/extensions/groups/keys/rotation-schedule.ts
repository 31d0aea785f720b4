/**
 * Schedules periodic key rotation: a month after the last one, or sooner if this device has waited in vain for one of
 * the current epoch secrets (docs/protocol/keys.md, "Rotation"). So a leaked secret is of use for about a month at
 * most.
 *
 * The month is measured by this device's clock. Other members accept a rotation on the strength of the `secret`
 * statement that announces it, without checking the time. So a wrong clock causes at most one rotation too many.
 * Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { mix32 } from '../../../base/random.ts';

const DAY_MS: number = 24 * 60 * 60 * 1000;
const MONTH_MS: number = 30 * DAY_MS;
/** How long a device lacks an epoch secret before it rotates, in ms (our choice: a holder sends it within seconds). */
const LACKING_MS: number = 10 * 60 * 1000;

/** The hashes of the current epoch secrets, and when this device first saw them. */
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
    // If the clock was set back, the saved time lies in the future, so the month starts again.
    if (secrets === before && nowMs >= sinceMs) return undefined;
    this.#since = [secrets, nowMs];
    return this.#since;
  }

  /** `hasAll`: this device has all current secrets. `isCaughtUp`: it has caught up with a neighbour or a keeper. */
  isDue(hasAll: boolean, isCaughtUp: boolean, nowMs: number): boolean {
    const [secrets, sinceMs] = this.#since;
    this.#lackingMs = hasAll ? Infinity : Math.min(this.#lackingMs, nowMs);
    // Jitter from the device id and the epoch, so that the devices do not all rotate at once.
    const share = mix32(parseInt(this.#our.slice(0, 8), 16) ^ parseInt(`0${secrets.slice(0, 8)}`, 16)) / 2 ** 32;
    if (!hasAll) return nowMs >= this.#lackingMs + (1 + share) * LACKING_MS;
    return isCaughtUp && nowMs >= sinceMs + MONTH_MS + share * DAY_MS;
  }
}
