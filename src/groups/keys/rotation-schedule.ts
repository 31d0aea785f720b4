/**
 * Decides when this device makes a new secret for the group: a month after the last one. So whoever reads on in secret,
 * with a copy of an old one, does so for a month at most. Pure.
 *
 * The month is one by our own clock. What counts is the statement, so a wrong clock brings one secret too many at most.
 */
import type { PeerId } from '../../base/ids.ts';
import { mix32 } from '../../base/random.ts';

const DAY_MS: number = 24 * 60 * 60 * 1000;
const MONTH_MS: number = 30 * DAY_MS;
/** If nobody who is online has a secret, in ms (our choice: who has it gives it within seconds). */
const LACKING_MS: number = 10 * 60 * 1000;

/** The secrets that the group uses, and when this device first saw them. */
export type EpochStart = readonly [secrets: string, sinceMs: number];

export class RotationSchedule {
  readonly #our: PeerId;
  #since: EpochStart;
  #lackingMs = Infinity;

  constructor(our: PeerId, [secrets, sinceMs]: EpochStart = ['', Infinity]) {
    this.#our = our;
    this.#since = [secrets, sinceMs];
  }

  /** @param secrets the hashes of those that the group uses now @returns what to save, if they are others */
  observe(secrets: string, nowMs: number): EpochStart | undefined {
    const [before, sinceMs] = this.#since;
    // If our clock was set back, the time is far away.
    if (secrets === before && nowMs >= sinceMs) return undefined;
    this.#since = [secrets, nowMs];
    return this.#since;
  }

  /** @param hasAll whether we have all of the secrets @param isCaughtUp whether we know what the others do */
  isDue(hasAll: boolean, isCaughtUp: boolean, nowMs: number): boolean {
    const [secrets, sinceMs] = this.#since;
    this.#lackingMs = hasAll ? Infinity : Math.min(this.#lackingMs, nowMs);
    // Each device waits a while of its own, so that they do not all do it at once.
    const share = mix32(parseInt(this.#our.slice(0, 8), 16) ^ parseInt(`0${secrets.slice(0, 8)}`, 16)) / 2 ** 32;
    if (!hasAll) return nowMs >= this.#lackingMs + (1 + share) * LACKING_MS;
    return isCaughtUp && nowMs >= sinceMs + MONTH_MS + share * DAY_MS;
  }
}
