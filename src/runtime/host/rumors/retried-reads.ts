/**
 * Reads the rumors that a running app needs from the journal. A read that fails or hangs is repeated with exponential
 * backoff, since the rumor is still on disk. I/O adapter.
 */
import type { Clock } from '../../../base/clock.ts';
import type { Store } from '../../../store/store.ts';

const FIRST_PAUSE_MS = 1_000;
/** One unreadable rumor holds up all later ones, so it finally counts as lost (our choice: after four minutes). */
const MAX_ATTEMPTS = 8;

export class RetriedReads {
  readonly #store: Pick<Store, 'readRumor'>;
  readonly #clock: Clock;
  /** The functions that cancel the running pauses. */
  readonly #pauses = new Set<() => void>();
  #isStopped = false;

  constructor(store: Pick<Store, 'readRumor'>, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /** @param done gets `undefined` if the journal has dropped the rumor, or if no attempt has read it */
  read(position: number, bytes: number, done: (record: Uint8Array | undefined) => void): void {
    let isOver = false;
    let cancel: (() => void) | undefined;
    const endPause = (): void => {
      if (cancel !== undefined && this.#pauses.delete(cancel)) cancel();
    };
    const answer = (record: Uint8Array | undefined, error?: Error): void => {
      if (isOver || error !== undefined) return;
      isOver = true;
      endPause();
      done(record);
    };
    const attempt = (earlier: number): void => {
      endPause();
      if (earlier === MAX_ATTEMPTS) return answer(undefined);
      this.#store.readRumor(position, bytes, answer);
      if (isOver || this.#isStopped) return;
      cancel = this.#clock.after(FIRST_PAUSE_MS * 2 ** earlier, () => attempt(earlier + 1));
      this.#pauses.add(cancel);
    };
    attempt(0);
  }

  stop(): void {
    this.#isStopped = true;
    for (const cancel of this.#pauses) cancel();
    this.#pauses.clear();
  }
}
