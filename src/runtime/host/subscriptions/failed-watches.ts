/**
 * Runs `onWatch` again for the subscriptions to rumors at which it has failed. A refused watch stays open until the
 * agent's trust changes, which a failure gives it no reason to. The subscriber cannot repeat it, since a node tells
 * only its pals why it refuses. I/O adapter.
 */
import type { Clock } from '../../../base/clock.ts';
import type { PeerId } from '../../../base/ids.ts';
import { Alarm } from '../../../base/util/alarm.ts';

/** The same as a subscriber waits after a kick. */
export const WATCH_RETRY_MS = 15_000;

export class FailedWatches {
  readonly #clock: Clock;
  readonly #alarm: Alarm;
  /** Those who have subscribed since the last retry, or were linked at it. */
  readonly #peers = new Set<PeerId>();

  /** @param retry does nothing for a peer whose link has ended */
  constructor(clock: Clock, retry: (peer: PeerId) => void) {
    this.#clock = clock;
    this.#alarm = new Alarm(clock, () => {
      const peers = [...this.#peers];
      this.#peers.clear();
      for (const peer of peers) retry(peer);
    });
  }

  add(peer: PeerId): void {
    this.#peers.add(peer);
    this.#alarm.set(this.#clock.now() + WATCH_RETRY_MS);
  }

  stop(): void {
    this.#alarm.stop();
  }
}
