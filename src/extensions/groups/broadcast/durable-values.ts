/**
 * The durable key-value state of the code that opened a broadcast, such as a group. Changes are visible at once, and
 * their callbacks run in order once they are on disk. The disk layout is that of an agent with the same name. I/O
 * adapter.
 */
import type { Clock } from '../../../base/clock.ts';
import { HearsayError } from '../../../base/errors.ts';
import type { NodeLimits } from '../../../base/limits.ts';
import type { ValueChange, Store } from '../../../store/store.ts';
import { SavedValuesView } from '../../../runtime/common/saved-values-view.ts';

export interface DurableValuesPort {
  readonly store: Pick<Store, 'append' | 'readAgent' | 'readCold' | 'hasColdValues'>;
  readonly clock: Pick<Clock, 'after'>;
  readonly limits: Pick<NodeLimits, 'maxSavedBytes' | 'maxLogBytes' | 'maxQueuedEvents'>;
  /** Requests a turn, at whose end the store commits. */
  scheduleTurn(): void;
}

/** Notifications after a failed write. */
export interface DurableValuesEvents {
  /**
   * Called when a write to the journal has failed with the error `cause`, and the saved values have been reloaded from
   * disk. Changes that had not been committed are lost.
   */
  reloaded(cause: Error): void;
  /** Called if the saved values cannot be reloaded from disk after a failed write. No further attempt follows. */
  gaveUp(error: HearsayError): void;
}

type Done = (error?: Error) => void;

/** The delay before a failed read or write of the disk is retried, in ms (our choice). */
const RETRY_MS = 1_000;

export class DurableValues {
  readonly #name: string;
  readonly #port: DurableValuesPort;
  /** The callbacks for recovery from a failed write. Set them before the first {@link commit}. */
  events!: DurableValuesEvents;
  #view: SavedValuesView;
  /** For each write in progress, in order: the callbacks that wait for it. */
  readonly #pendingCommits: Done[][] = [];
  /** The events that wait for the disk, bounded by `limits.maxQueuedEvents`. One commit can save several. */
  #queued = 0;
  /** True from a failed write until the values have been reloaded. */
  #isReloading = false;
  /** The latest attempt to reload. Resolves with its error, if it has failed. */
  #reloaded: Promise<Error | undefined> = Promise.resolve(undefined);
  #waiting: (() => void)[] = [];
  #isClosed = false;

  private constructor(name: string, port: DurableValuesPort, saved: ReadonlyMap<string, Uint8Array>) {
    this.#name = name;
    this.#port = port;
    this.#view = this.#viewOf(saved);
  }

  #viewOf(saved: ReadonlyMap<string, Uint8Array>): SavedValuesView {
    const { store, limits } = this.#port;
    // A read that fails while the owner starts fails that start.
    const failed = (error: Error): void => this.events && this.reload(error);
    return new SavedValuesView(saved, limits, { store, agent: this.#name, failed });
  }

  static async read(name: string, port: DurableValuesPort): Promise<DurableValues> {
    return new DurableValues(name, port, (await port.store.readAgent(name, 'stubs'))?.saved ?? new Map());
  }

  /** The current values, including changes that are not on disk yet. */
  get saved(): ReadonlyMap<string, unknown> {
    return this.#view;
  }

  /** Calls `run` at once, or after the reload that follows a failed write, unless too many callbacks wait already. */
  ready(run: () => void): void {
    if (this.#isReloading && this.#waiting.length < this.#port.limits.maxQueuedEvents) this.#waiting.push(run);
    else run();
  }

  /**
   * Admission control: call it before each {@link commit}.
   * @param count the events that share the commit. Each counts against `limits.maxQueuedEvents`
   * @throws HearsayError `HEARSAY_OVERLOADED` if too much waits for the disk, `HEARSAY_CLOSED`
   */
  expectRoom(count: number = 1): void {
    const [field, value] = [this.#name, this.#queued];
    if (this.#isClosed) throw new HearsayError('HEARSAY_CLOSED', { field, message: `\`${field}\` was stopped.` });
    if (this.#isReloading || value + count > this.#port.limits.maxQueuedEvents)
      throw new HearsayError('HEARSAY_OVERLOADED', { field, message: 'Too much waits for the disk.', value });
  }

  /**
   * Saves the changes atomically. Callbacks run in the order of the calls, and an error means that none of the changes
   * is on disk.
   * @param count how many of the caller's events, such as batched `send` calls, this commit saves. Until it is on disk,
   *   each counts against `limits.maxQueuedEvents`
   * @param isErasure values overwritten or deleted so far must be purged from the files on disk
   * @throws HearsayError `HEARSAY_TOO_LARGE` beyond a quota. Then nothing has changed
   */
  commit(changes: readonly ValueChange[], done: Done, count: number = 1, isErasure?: boolean): void {
    const last = this.#pendingCommits.at(-1);
    if (changes.length === 0) return last === undefined ? done() : void last.push(done);
    this.#view.check(changes);
    this.#view.apply(changes);
    const waiting = [done];
    this.#pendingCommits.push(waiting);
    this.#queued += count;
    this.#port.store.append({ agent: this.#name, saves: changes, isErasure }, (error) => {
      this.#pendingCommits.shift();
      this.#queued -= count;
      if (error === undefined) this.#view.written(changes);
      else this.reload(error);
      for (const each of waiting) each(error);
    });
    this.#port.scheduleTurn();
  }

  /** Calls back once all commits so far have succeeded or failed. */
  settled(done: () => void): void {
    const last = this.#pendingCommits.at(-1);
    if (last === undefined) done();
    else last.push(done);
  }

  /**
   * Resolves once each commit so far is on disk, or has failed and is gone from {@link saved}.
   * @throws the error of the reload, if the disk cannot be read either
   */
  async reconciled(): Promise<void> {
    await new Promise<void>((resolve) => this.settled(resolve));
    const error = await this.#reloaded;
    if (error !== undefined) throw error;
  }

  /**
   * Writes all values again after the database was wiped while open, as when a user clears a page's data in a browser.
   * Retries until the write succeeds.
   */
  saveAll(): void {
    this.#port.store.append({ agent: this.#name, saves: this.#view.changes }, (error) => {
      if (error !== undefined && !this.#isClosed) this.#port.clock.after(RETRY_MS, () => this.saveAll());
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#resume();
  }

  #resume(): void {
    this.#isReloading = false;
    for (const run of this.#waiting.splice(0)) run();
  }

  /** Reloads the values from disk after a failed write or read, which may have left their owner half changed. */
  reload(cause: Error): void {
    if (this.#isReloading || this.#isClosed) return;
    this.#isReloading = true;
    this.#reloaded = this.#tryReload(cause);
  }

  async #tryReload(cause: Error): Promise<Error | undefined> {
    await new Promise<void>((resolve) => this.#port.clock.after(RETRY_MS, resolve));
    if (this.#isClosed) return undefined;
    let isRead = false;
    try {
      const state = await this.#port.store.readAgent(this.#name, 'stubs');
      this.#view = this.#viewOf(state?.saved ?? new Map());
      [isRead, this.#isReloading] = [true, false];
      // The owner reads cold values here, and a failure of that begins the next reload.
      this.events.reloaded(cause);
      if (!this.#isReloading) this.#resume();
      return undefined;
    } catch (error) {
      if (isRead && this.#isReloading) return error as Error;
      this.#isReloading = false;
      // An I/O failure may be transient, so retry. Corruption is permanent.
      if (error instanceof HearsayError && error.code === 'HEARSAY_STORE_FAILED') this.reload(error);
      else if (!this.#isClosed) this.events.gaveUp(error as HearsayError);
      return error as Error;
    }
  }
}
