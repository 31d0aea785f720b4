/**
 * What somebody saves under the name of a topic, and everything that waits until it is on disk. Shell. The disk has the
 * same keys as for an agent of that name.
 */
import type { Clock } from '../../base/clock.ts';
import { HearsayError } from '../../base/errors.ts';
import type { NodeLimits } from '../../base/limits.ts';
import type { ValueChange, Store } from '../../store/store.ts';
import { SavedView } from './saved-view.ts';

export interface DurableValuesPort {
  readonly store: Pick<Store, 'append' | 'readAgent'>;
  readonly clock: Pick<Clock, 'after'>;
  readonly limits: Pick<NodeLimits, 'maxSavedBytes' | 'maxQueuedEvents'>;
  /** The disk is due at the end of the next turn. */
  scheduleTurn(): void;
}

/** The disk took something back. */
export interface DurableValuesEvents {
  /** The values are again those on disk. */
  reloaded(cause: Error): void;
  /** They cannot be read any more. */
  gaveUp(error: HearsayError): void;
}

type Done = (error?: Error) => void;

/** How long to wait after a failure of the disk, in ms (our choice). */
const RETRY_MS = 1_000;

export class DurableValues {
  readonly #name: string;
  readonly #port: DurableValuesPort;
  /** Set this before the first {@link commit}. */
  events!: DurableValuesEvents;
  #view: SavedView;
  /** What waits, by the change that it waits for. */
  readonly #pendingCommits: Done[][] = [];
  /** The commands in these changes. */
  #queued = 0;
  /** From a failure of the disk until we have read it again. */
  #isReloading = false;
  #waiting: (() => void)[] = [];
  #isClosed = false;

  private constructor(name: string, port: DurableValuesPort, saved: ReadonlyMap<string, Uint8Array>) {
    this.#name = name;
    this.#port = port;
    this.#view = new SavedView(saved, port.limits.maxSavedBytes);
  }

  static async read(name: string, port: DurableValuesPort): Promise<DurableValues> {
    return new DurableValues(name, port, (await port.store.readAgent(name))?.saved ?? new Map());
  }

  /** Also what is on its way to the disk. */
  get saved(): ReadonlyMap<string, unknown> {
    return this.#view;
  }

  /** Calls back at once, or when we have recovered from a failure of the disk. */
  ready(run: () => void): void {
    if (this.#isReloading && this.#waiting.length < this.#port.limits.maxQueuedEvents) this.#waiting.push(run);
    else run();
  }

  /**
   * Ask this before each change.
   * @param count the commands that share it. Each counts against `limits.maxQueuedEvents`
   * @throws HearsayError `HEARSAY_OVERLOADED` if too much waits, `HEARSAY_CLOSED`
   */
  expectRoom(count: number = 1): void {
    const [field, value] = [this.#name, this.#queued];
    if (this.#isClosed) throw new HearsayError('HEARSAY_CLOSED', { field, message: `\`${field}\` was stopped.` });
    if (this.#isReloading || value + count > this.#port.limits.maxQueuedEvents)
      throw new HearsayError('HEARSAY_OVERLOADED', { field, message: 'Too much waits for the disk.', value });
  }

  /**
   * Saves, and then calls back, in the order of these calls. With an error, nothing of it is on disk.
   * @param count as for {@link expectRoom}
   * @param isErasure the values that were overwritten or deleted until now must leave the disk's files
   * @throws HearsayError `HEARSAY_TOO_LARGE` if there is no room. Then nothing has changed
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
      if (error !== undefined) void this.#reload(error);
      for (const each of waiting) each(error);
    });
    this.#port.scheduleTurn();
  }

  /** Calls back once everything until now is on disk, or was lost. */
  settled(done: () => void): void {
    const last = this.#pendingCommits.at(-1);
    if (last === undefined) done();
    else last.push(done);
  }

  /** The disk has lost everything. */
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

  /** Others may rely on what was lost, so we begin again with what is on disk. */
  async #reload(cause: Error): Promise<void> {
    if (this.#isReloading || this.#isClosed) return;
    this.#isReloading = true;
    await new Promise<void>((resolve) => this.#port.clock.after(RETRY_MS, resolve));
    if (this.#isClosed) return;
    try {
      const state = await this.#port.store.readAgent(this.#name);
      this.#view = new SavedView(state?.saved ?? new Map(), this.#port.limits.maxSavedBytes);
      this.#isReloading = false;
      this.events.reloaded(cause);
      this.#resume();
    } catch (error) {
      this.#isReloading = false;
      // The disk may work again later. Damage stays.
      if (error instanceof HearsayError && error.code === 'HEARSAY_STORE_FAILED') void this.#reload(error);
      else if (!this.#isClosed) this.events.gaveUp(error as HearsayError);
    }
  }
}
