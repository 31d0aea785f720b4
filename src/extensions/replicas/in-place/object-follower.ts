/** Keeps an object at an entry of the change log. It has no undo, so it is rebuilt without a call that throws. */
import type { AgentEvent } from '../../../base/agent.ts';
import { HearsayError } from '../../../base/errors.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { pathTo, type Change, type Entry } from '../layer/change-log.ts';
import { hash } from '../layer/values.ts';
import type { SnapshotOptions } from '../object/options.ts';
import { decodeState, encodeState } from '../object/snapshot-codec.ts';
import { OVER_BUDGET, UNDO_BUDGET } from '../object/undone-calls.ts';

const MAX_KNOWN_FAILURES = 16_384;

export interface ObjectCall extends Change {
  /** False for a call that a release up to 0.12 made without `inPlace`, whose partial effects stay. */
  readonly isAtomic: boolean;
}

interface Position {
  readonly history: string;
  readonly length: number;
  /** A hash of the calls that have failed, and the sum of their positions. */
  readonly failures: string;
  readonly undoCost: number;
}

export interface ObjectSnapshot extends Position {
  readonly state: Uint8Array;
}

export interface FollowerPort<C> {
  readonly reset: () => unknown;
  readonly snapshot: SnapshotOptions | undefined;
  invoke(call: C): unknown;
  /** @param later the number of calls that are about to follow */
  applied(entry: Entry<C>, later: number): void;
  failed(call: C, thrown: unknown): void;
  report(event: AgentEvent, key: string): void;
}

const START: Position = { history: '', length: 0, failures: '', undoCost: 0 };

export class ObjectFollower<C extends ObjectCall> {
  readonly #port: FollowerPort<C>;
  readonly #failed = new Set<string>();
  /** `undefined` while the object's state is unknown. */
  #at: Position | undefined;
  /** The state after the latest rebuild for a failure, so that the next failure replays less. */
  #recent: ObjectSnapshot | undefined;

  constructor(port: FollowerPort<C>) {
    this.#port = port;
  }

  invalidate(): void {
    this.#at = undefined;
  }

  /** The caller has run the next call itself. */
  advance(history: string): void {
    if (this.#at) this.#at = { ...this.#at, history, length: this.#at.length + 1 };
  }

  follow(end: Entry<C>): void {
    const { from, rest } = pathTo(end, (history) => history === this.#at?.history || history === this.#recent?.history);
    if (from.history !== this.#at?.history)
      this.#load(from.history === this.#recent?.history ? this.#recent : (from.snapshot as ObjectSnapshot));
    for (const [at, entry] of rest.entries()) if (!this.#apply(entry, rest.length - at - 1)) this.rebuild(entry);
  }

  /** Takes back whatever a failed call has done. */
  rebuild(end: Entry<C>): void {
    this.invalidate();
    this.follow(end);
    try {
      if (this.#port.snapshot) this.#recent = this.save();
    } catch {
      // The next checkpoint reports it as `snapshot-failed`.
    }
  }

  save(): ObjectSnapshot {
    const { history, length, failures, undoCost } = this.#at!;
    return { history, length, failures, undoCost, state: encodeState(this.#port.snapshot!.save()) };
  }

  /** Whether the app's `load` takes this state. */
  canLoad(saved: ObjectSnapshot): boolean {
    try {
      this.#load(saved);
      return true;
    } catch (error) {
      this.#port.report({ name: 'snapshot-failed', error: error as Error }, saved.history);
      return false;
    }
  }

  #load(saved: ObjectSnapshot | undefined): void {
    this.invalidate();
    expectSync('reset', this.#port.reset());
    if (saved) expectSync('snapshot.load', this.#port.snapshot!.load(decodeState(saved.state)));
    this.#at = saved ?? START;
  }

  /** Returns false if the call has just failed, and has to be taken back. */
  #apply(entry: Entry<C>, later: number): boolean {
    const [port, { history }, call, at] = [this.#port, entry, entry.change!, this.#at!];
    if (this.#failed.has(history)) {
      this.#at = {
        history,
        length: at.length + 1,
        failures: hash(at.failures + history),
        undoCost: at.undoCost + at.length,
      };
      return true;
    }
    this.advance(history);
    try {
      port.invoke(call);
    } catch (thrown) {
      port.failed(call, thrown);
      if (!call.isAtomic) return true;
      if (port.snapshot === undefined && at.undoCost > UNDO_BUDGET.calls + UNDO_BUDGET.perCall * at.length) {
        port.report({ name: 'slow-replay', reason: OVER_BUDGET }, 'undo');
        return true;
      }
      keepNewest(this.#failed.add(history), MAX_KNOWN_FAILURES);
      return false;
    }
    port.applied(entry, later);
    return true;
  }
}

export function expectSync<T>(field: string, result: T): T {
  if (typeof (result as Partial<Promise<unknown>> | undefined)?.then !== 'function') return result;
  throw new HearsayError('HEARSAY_NOT_SUPPORTED', {
    field,
    message: `\`${field}\` returned a promise, and \`inPlace\` is synchronous. Share the method that it calls after its \`await\`, or use \`state\`.`,
  });
}
