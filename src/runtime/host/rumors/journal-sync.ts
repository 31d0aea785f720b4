/** Asks the store for the sync that an agent's rumors and Acks wait for, one request at a time. */
import type { Clock } from '../../../base/clock.ts';
import { Alarm } from '../../../base/util/alarm.ts';
import type { Store } from '../../../store/store.ts';

/** The delay before a failed write or sync is retried (our choice). */
export const RETRY_MS = 1_000;

export class JournalSync {
  readonly #store: Pick<Store, 'flush' | 'isSynced'>;
  readonly #clock: Clock;
  readonly #ended: () => void;
  readonly #pause: Alarm;
  #isRequested = false;

  /** @param ended called after the sync. After a failure it is called with a delay, and may request again */
  constructor(store: Pick<Store, 'flush' | 'isSynced'>, clock: Clock, ended: () => void) {
    this.#store = store;
    this.#clock = clock;
    this.#ended = ended;
    this.#pause = new Alarm(clock, () => this.#end());
  }

  request(): void {
    if (this.#isRequested) return;
    this.#isRequested = true;
    void this.#store.flush().then(() => {
      if (this.#store.isSynced) this.#end();
      else this.#pause.set(this.#clock.now() + RETRY_MS);
    });
  }

  stop(): void {
    this.#pause.stop();
  }

  #end(): void {
    this.#isRequested = false;
    this.#ended();
  }
}
