/**
 * Physical erasure, called a purge. Once a commit asks for it (`isErasure`), every value that the committing agent has
 * overwritten or deleted is removed from the files of the journal and of LevelDB. The request stays on disk until that
 * is done, so a crash or a full disk only delays the purge.
 */
import { unref } from '#platform';
import { TokenBucket } from '../../base/util/token-bucket.ts';
import { compactAgents, type AgentCompactionPort } from './force-leveldb-compaction.ts';
import { scrubJournal, type ScrubPort } from './journal-value-eraser.ts';

/** Erasures within this time share one purge, in ms. Our choice. */
export const PURGE_DELAY_MS = 10_000;
/** The rate limit of purges, which read the journal and rewrite tables: a burst, then one per interval (our choice). */
export const PURGE_BURST = 10;
export const PURGE_INTERVAL_MS: number = 15 * 60 * 1000;

export interface PurgerPort extends ScrubPort, AgentCompactionPort {
  /** The agents that wait for a purge. Each erasure sets a new stamp, which reveals an erasure during a purge. */
  readonly unpurged: Map<string, object>;
  /** Writes the names in `unpurged` with the next batch. */
  saveUnpurged(): void;
  flush(): Promise<void>;
  now(): number;
}

export class Purger {
  readonly #port: PurgerPort;
  readonly #budget: TokenBucket;
  /** The timer of the rate-limit pause after a purge, or of the delay before the next one. */
  #timer: ReturnType<typeof setTimeout> | undefined;
  #running: Promise<void> | undefined;
  #isClosed = false;

  constructor(port: PurgerPort) {
    this.#port = port;
    this.#budget = new TokenBucket(1000 / PURGE_INTERVAL_MS, PURGE_BURST - 1, port.now());
  }

  /** Schedules a purge. Call it after each change of `unpurged`. */
  wake(): void {
    if (this.#isClosed || this.#timer !== undefined || this.#port.unpurged.size === 0) return;
    this.#timer = unref(setTimeout(() => void (this.#running = this.#run()), PURGE_DELAY_MS));
  }

  /** Runs a final purge at once, regardless of the rate limit. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#running;
    clearTimeout(this.#timer);
    await this.#purge();
  }

  async #run(): Promise<void> {
    await this.#purge();
    const rested = (): void => {
      this.#timer = undefined;
      this.wake();
    };
    this.#timer = unref(setTimeout(rested, this.#budget.take(1, this.#port.now())));
  }

  async #purge(): Promise<void> {
    const port = this.#port;
    const due = new Map(port.unpurged);
    if (due.size === 0) return;
    try {
      await port.flush();
      const { end } = port.journal;
      // A value may be erased only once its replacement would survive a power cut.
      if ((await port.behind.sync()) < end) return;
      await scrubJournal(port, [...due.keys()], end);
      await compactAgents(port, [...due.keys()]);
    } catch {
      // The agents stay in `unpurged`, so the next purge retries. Other writes report a failing disk.
      return;
    }
    for (const [agent, stamp] of due) if (port.unpurged.get(agent) === stamp) port.unpurged.delete(agent);
    port.saveUnpurged();
    await port.flush();
  }
}
