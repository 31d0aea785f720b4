/**
 * Physical erasure, called a purge. Once a commit asks for it (`isErasure`), every value that the committing agent has
 * overwritten or deleted is removed from the files of the journal and of LevelDB. The request stays on disk until that
 * is done, so a crash or a full disk only delays the purge.
 */
import { unref } from '#platform';
import { TokenBucket } from '../../base/util/token-bucket.ts';
import { compactAgents } from './force-leveldb-compaction.ts';
import type { AgentCompactionPort } from './force-leveldb-compaction.ts';
import { scrubJournal } from './journal-value-eraser.ts';
import type { ScrubPort } from './journal-value-eraser.ts';

/**
 * The delay from a request to physically erase deleted values until they are purged from the files of the journal and
 * the database. It lets several requests share one purge (our choice).
 */
export const PURGE_DELAY_MS = 10_000;
/**
 * The rate limit of purges: this many in a row, then one per interval (our choice). A purge physically erases deleted
 * values, and is costly, since it reads the journal and rewrites an agent's LevelDB tables.
 */
const PURGE_BURST = 10;
export const PURGE_INTERVAL_MS: number = 15 * 60 * 1000;

export interface PurgerPort extends ScrubPort, AgentCompactionPort {
  /**
   * The agents whose deleted values still have to be erased from the files of the journal and the database. Each
   * request for erasure sets the agent's entry to a new object. If that object changes while the erasure runs, another
   * request has arrived, and the agent stays in this map.
   */
  readonly unpurged: Map<string, object>;
  /**
   * Saves the names of the agents whose deleted values are still in the files of the journal or the database, so that a
   * restart resumes erasing those values. The names are written with the next group commit.
   */
  saveUnpurged(): void;
  flush(): Promise<void>;
  now(): number;
}

export class Purger {
  readonly #port: PurgerPort;
  readonly #budget: TokenBucket;
  /**
   * The timer that delays the next purge, the physical erasure of deleted values: either to collect several requests,
   * or to enforce the rate limit.
   */
  #timer: ReturnType<typeof setTimeout> | undefined;
  #running: Promise<void> | undefined;
  #isClosed = false;

  constructor(port: PurgerPort) {
    this.#port = port;
    this.#budget = new TokenBucket(1000 / PURGE_INTERVAL_MS, PURGE_BURST - 1, port.now());
  }

  /**
   * Schedules a purge, which erases deleted values from the files of the journal and the database. Call it after each
   * change of the list of agents that await a purge (`unpurged`).
   */
  wake(): void {
    if (this.#isClosed || this.#timer !== undefined || this.#port.unpurged.size === 0) return;
    this.#timer = unref(setTimeout(() => void (this.#running = this.#run()), PURGE_DELAY_MS));
  }

  /**
   * Erases from the files of the journal and the database all deleted values that still await physical erasure, and
   * schedules no further erasure. Such erasures are normally delayed and rate-limited, but this last one runs at once.
   */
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
      // Erase overwritten or deleted values from the files only once the changes that overwrote or deleted them would
      // survive a power cut. So give up for now, unless the database has synced every change up to the end of the
      // journal.
      if ((await port.behind.sync()) < end) return;
      await scrubJournal(port, [...due.keys()], end);
      await compactAgents(port, [...due.keys()]);
    } catch {
      // The agents stay on the list of those whose deleted values await physical erasure, so the next attempt includes
      // them. The error needs no report here, since ordinary commits report a failing disk.
      return;
    }
    for (const [agent, stamp] of due) if (port.unpurged.get(agent) === stamp) port.unpurged.delete(agent);
    port.saveUnpurged();
    await port.flush();
  }
}
