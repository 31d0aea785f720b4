/** Collects the calls whose methods threw, for one `call-failed` event. */
import type { Effect, FailedCall } from '../../../base/agent.ts';
import { errorOf, failure } from '../../../wrapper/effects/event-effects.ts';
import type { CallReader, OrderedCall } from './replica-log.ts';

/** An event lists this many of this device's newest failed calls, and as many of the others (our choice). */
const MAX_LISTED = 100;

export class FailedCalls<Call extends OrderedCall> {
  count = 0;
  readonly #reader: CallReader<Call>;
  readonly #mine: (readonly [Call, unknown])[] = [];
  readonly #others: (readonly [Call, unknown])[] = [];
  #firstError: unknown;

  constructor(reader: CallReader<Call>) {
    this.#reader = reader;
  }

  add(call: Call, thrown: unknown): this {
    if ((this.count += 1) === 1) this.#firstError = thrown;
    const list = this.#reader.isMine(call) ? this.#mine : this.#others;
    if (list.push([call, thrown]) > MAX_LISTED) list.shift();
    return this;
  }

  report(): readonly Effect[] {
    if (this.count === 0) return [];
    const calls = [...this.#mine, ...this.#others].map(([call, thrown]): FailedCall => ({
      id: this.#reader.idOf(call),
      method: call.method,
      data: this.#dataOf(call),
      by: call.by,
      isMine: this.#reader.isMine(call),
      error: errorOf(thrown),
    }));
    return [failure('call-failed', this.#firstError, { count: this.count, calls })];
  }

  #dataOf(call: Call): unknown {
    try {
      return this.#reader.argumentOf(call);
    } catch {
      return undefined;
    }
  }
}
