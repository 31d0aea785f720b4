/** Hands own changes to the call log in order, a window at a time, so that no burst overflows the agent's queue. */
import { HearsayError } from '../../../base/errors.ts';
import type { LogCall } from '../../../base/unsaved.ts';

export const MAX_UNSAVED_CALLS = 100_000;
const WINDOW = 128;

interface Batch {
  /** Set on a change of several calls, until the log has admitted it. */
  parts?: readonly LogCall[] | undefined;
  left: number;
  error?: Error | undefined;
  readonly done: (error?: Error) => void;
}

interface Failure {
  readonly error: Error;
  /** The queue's `progress` when the change was refused. */
  readonly at: number;
}

type Entry = readonly [LogCall, Batch];

interface CallQueuePort {
  /** Why the log has no room for all calls of a change, of which it then gets none. */
  refusalOf(calls: readonly LogCall[]): Error | undefined;
  /** Whether a call that has failed so waits for the next `open`, with all later ones. */
  keeps(error: Error): boolean;
}

export class CallQueue {
  /** The number of calls that have been written or refused. */
  progress = 0;
  #waiting: Entry[] = [];
  /** The calls added since `hold`. */
  #held: Entry[] | undefined;
  #write: ((...call: LogCall) => Promise<unknown>) | undefined;
  readonly #port: CallQueuePort;
  /** Includes the calls that {@link CallQueuePort.keeps}. */
  readonly #inFlight = new Set<Entry>();
  readonly #skipped = new WeakSet<LogCall>();
  #isStalled = false;
  #onStall: (() => void) | undefined;
  /** Resolves when all changes so far are done, with the latest failure among them. */
  #drained: Promise<Failure | undefined> = Promise.resolve(undefined);

  constructor(port: CallQueuePort) {
    this.#port = port;
  }

  get size(): number {
    return this.#waiting.length + this.#inFlight.size + (this.#held?.length ?? 0);
  }

  /** The calls that the log has not confirmed. The first ones may be on disk. */
  get unwritten(): readonly LogCall[] {
    return [...this.#inFlight, ...this.#waiting, ...(this.#held ?? [])].map(([call]) => call);
  }

  /** Resolves when all calls so far are done, with the error of a change among those that are not done yet. */
  get drained(): Promise<Error | undefined> {
    if (this.size === 0) return Promise.resolve(undefined);
    const since = this.progress;
    return this.#drained.then((failure) => (failure !== undefined && failure.at > since ? failure.error : undefined));
  }

  open(write: (...call: LogCall) => Promise<unknown>): void {
    // Copies, so that a late answer to the earlier write does not count.
    const again = this.#isStalled ? Array.from(this.#inFlight, (entry): Entry => [...entry]) : [];
    if (this.#isStalled) this.#inFlight.clear();
    this.#waiting = [...again, ...this.#waiting, ...(this.#held ?? [])];
    [this.#write, this.#held, this.#isStalled] = [write, undefined, false];
    this.#pump();
  }

  /** These calls need no write, since the log has them or another tab saves them. */
  skip(calls: readonly LogCall[]): void {
    for (const call of calls) this.#skipped.add(call);
  }

  /** As {@link drained}, but also ends when a failed call is kept. Only the latest caller hears of that. */
  get settled(): Promise<unknown> {
    return Promise.race([this.drained, new Promise<void>((end) => (this.#onStall = end))]);
  }

  get isStalled(): boolean {
    return this.#isStalled;
  }

  get isHeld(): boolean {
    return this.#held !== undefined;
  }

  /** Later changes wait for the next `open`. */
  hold(): void {
    this.#held ??= [];
  }

  expectRoom(): void {
    if (this.size >= MAX_UNSAVED_CALLS)
      throw new HearsayError('HEARSAY_OVERLOADED', {
        field: 'app',
        message: `${MAX_UNSAVED_CALLS} changes are not saved yet. Await \`app.saved()\` before you make more.`,
      });
  }

  /** @param kind only the failure of a `change` counts for {@link drained}, since no other undoes a user's work */
  add(kind: 'change' | 'upkeep', calls: readonly LogCall[], done?: (error?: Error) => void): void {
    const earlier = this.#drained;
    const own = new Promise<Failure | undefined>((resolve) => {
      const end = (error?: Error): void => {
        done?.(error);
        resolve(error === undefined || kind === 'upkeep' ? undefined : { error, at: this.progress });
      };
      const batch: Batch = { left: calls.length, done: end };
      if (calls.length > 1) batch.parts = calls;
      for (const call of calls) (this.#held ?? this.#waiting).push([call, batch]);
    });
    this.#drained = Promise.all([earlier, own]).then(([a, b]) => ((a?.at ?? 0) > (b?.at ?? 0) ? a : b));
    // Not at once: the agent may be in the middle of an event.
    queueMicrotask(() => this.#pump());
  }

  #pump(): void {
    if (this.#write === undefined || this.#isStalled || this.#inFlight.size > WINDOW / 2) return;
    const room = this.#waiting.slice(0, WINDOW - this.#inFlight.size);
    // The log's room is known only while no call is on its way there.
    const end = room.findIndex(([, batch]) => batch.parts && (this.#inFlight.size > 0 || batch !== room[0]![1]));
    for (const entry of this.#waiting.splice(0, end === -1 ? room.length : end)) {
      const [call, batch] = entry;
      const isSkipped = this.#skipped.has(call);
      if (batch.parts && !isSkipped) batch.error = this.#port.refusalOf(batch.parts);
      batch.parts = undefined;
      this.#inFlight.add(entry);
      const written = batch.error === undefined && !isSkipped ? this.#write(...call) : Promise.resolve();
      written.then(
        () => this.#finish(entry),
        (error: Error) => this.#failed(entry, error),
      );
    }
  }

  #failed(entry: Entry, error: Error): void {
    if (!this.#inFlight.has(entry) || this.#isStalled) return;
    if (this.#port.keeps(error)) {
      this.#isStalled = true;
      this.#onStall?.();
      return this.hold();
    }
    entry[1].error ??= error;
    this.#finish(entry);
  }

  #finish(entry: Entry): void {
    if (!this.#inFlight.delete(entry)) return;
    const [, batch] = entry;
    this.progress += 1;
    batch.left -= 1;
    if (batch.left === 0) batch.done(batch.error);
    this.#pump();
  }
}
