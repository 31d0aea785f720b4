/**
 * Physical erasure. After a commit with `isErasure`, every value that its agent has overwritten or deleted is removed
 * from the files of the journal and of LevelDB. The agent stays listed on disk until that is done, so a crash or a full
 * disk only delays the purge.
 */
import { unref } from '#platform';
import { TokenBucket } from '../../base/util/token-bucket.ts';
import { compactAgents } from './force-leveldb-compaction.ts';
import type { AgentCompactionPort } from './force-leveldb-compaction.ts';
import { scrubJournal } from './scrub-journal.ts';
import type { ScrubPort } from './scrub-journal.ts';

/**
 * The delay from a request for erasure to the purge of the files, so that several requests share one purge (our
 * choice).
 */
export const PURGE_DELAY_MS = 10_000;
/**
 * The rate limit of purges, which read the journal and rewrite an agent's tables: this many in a row, then one per
 * interval (our choice).
 */
const PURGE_BURST = 10;
export const PURGE_INTERVAL_MS: number = 15 * 60 * 1000;

export interface PurgerPort extends ScrubPort, AgentCompactionPort {
  /**
   * The agents whose deleted values still have to be removed from the files. Each request for erasure stores a fresh
   * token object as the agent's value. If a purge finds another token at its end than at its start, a request arrived
   * meanwhile, and the agent stays listed.
   */
  readonly unpurged: Map<string, object>;
  /**
   * Saves the names of the agents whose deleted values are still in the files (`unpurged`) with the next group commit,
   * so that a restart resumes erasing them.
   */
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

  /**
   * Schedules a purge of deleted values from the files. Call it after each change of the list of agents that await a
   * purge (`unpurged`).
   */
  wake(): void {
    if (this.#isClosed || this.#timer !== undefined || this.#port.unpurged.size === 0) return;
    this.#timer = unref(setTimeout(() => void (this.#running = this.#run()), PURGE_DELAY_MS));
  }

  /** Stops scheduling, and purges the pending deleted values from the files at once, regardless of the rate limit. */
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
      // The agents stay on the list of those that await a purge, so the next purge retries. The error needs no report
      // here, since ordinary commits report a failing disk.
      return;
    }
    for (const [agent, stamp] of due) if (port.unpurged.get(agent) === stamp) port.unpurged.delete(agent);
    port.saveUnpurged();
    await port.flush();
  }
}
