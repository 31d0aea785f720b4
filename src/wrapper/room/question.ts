/** One call of `app.ask`, on its way from the app's handle to its agent. It settles outside the agent's events. */
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';

/** The time from a request to its reply (our choice: that of a poke, and of a handler). */
export const ASK_TIMEOUT_MS = 30_000;

/** The `value` of the error `HEARSAY_REFUSED` from `app.ask`. @category Basics */
export type AskRefusal =
  /**
   * Has not run, unless you excluded the peer after the call: The peer is neither a connected friend nor a member. Or
   * this node's `hear`, `tell`, `hops: 0` or a block excludes it.
   */
  | 'not-here'
  /** Has not run: The peer has no handler for this request, runs 0.12, has `hops: 0`, or does not admit this node. */
  | 'no-handler'
  /** Has not run: The peer's schema or its `accept` has refused the data. */
  | 'not-accepted'
  /** Has not run: The peer runs too many requests. */
  | 'overloaded'
  /** May have run: The peer could not be dialled, the link has broken, or the peer's app has ended. */
  | 'unreachable'
  /** Has run: The handler has thrown or rejected. */
  | 'failed'
  /** Has run: The result does not fit `reply` at one of the two ends, or is too large. */
  | 'bad-reply';

/** Each reason continues "The peer". */
const REFUSALS: Readonly<Record<AskRefusal, string>> = {
  'not-here': 'is neither a connected friend nor a member of the room, or `hear` and `tell` do not both admit it',
  unreachable: 'could not be dialled, or its link or its app has ended. The handler may have run',
  'no-handler': 'has no handler for it, runs an earlier release, or does not admit this node',
  'not-accepted': 'has refused its data, by the schema or by `accept`',
  overloaded: 'has too many requests',
  failed: 'has failed in its handler',
  'bad-reply': 'has a result that does not fit `reply`',
};

export function isAskRefusal(reason: unknown): reason is AskRefusal {
  return typeof reason === 'string' && Object.hasOwn(REFUSALS, reason);
}

export class Question {
  readonly to: PeerId;
  readonly mark: string;
  readonly data: unknown;
  readonly reply: Promise<unknown>;
  /** A question that is aborted while it waits is never sent. */
  isSettled = false;
  #settle: (outcome: { readonly value: unknown } | { readonly error: unknown }) => void = () => undefined;

  constructor(to: PeerId, mark: string, data: unknown, signal: AbortSignal | undefined) {
    this.to = to;
    this.mark = mark;
    this.data = data;
    this.reply = new Promise((resolve, reject) => {
      const abort = (): void => this.fail(signal?.reason);
      this.#settle = (outcome) => {
        this.isSettled = true;
        signal?.removeEventListener('abort', abort);
        if ('error' in outcome) reject(outcome.error);
        else resolve(outcome.value);
      };
      if (signal?.aborted === true) abort();
      else signal?.addEventListener('abort', abort);
    });
  }

  resolve(value: unknown): void {
    this.#settle({ value });
  }

  fail(error: unknown): void {
    this.#settle({ error });
  }

  refuse(value: AskRefusal): undefined {
    const message = `\`${this.mark}\` has no reply, since ${this.to} ${REFUSALS[value]} (${value}).`;
    this.fail(new HearsayError('HEARSAY_REFUSED', { field: this.mark, message, value }));
  }

  timeOut(): void {
    const message = `\`${this.mark}\` has no reply from ${this.to} after ${ASK_TIMEOUT_MS / 1_000} s. The handler may have run.`;
    this.fail(new HearsayError('HEARSAY_TIMEOUT', { field: this.mark, message }));
  }
}
