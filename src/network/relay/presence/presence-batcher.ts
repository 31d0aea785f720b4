/**
 * Batches the presence queries to one relay. Each dial gets a verdict from a query that leaves after it was
 * asked for, so nothing is cached. Without an answer, the verdict is to dial. Sans-I/O.
 */
import { assertNever } from '../../../base/errors.ts';
import { decodeAnswer, encodeQuery, MAX_CALLS, QUERY_PAUSE_MS } from './presence-codec.ts';

/** How long each state lasts at most. */
const STATE_MS = {
  /** As long as a dial. */
  opening: 5_000,
  /** Our choice: it leaves the dials 3 s. */
  asking: 2_000,
  pausing: QUERY_PAUSE_MS,
  /** Half of what the relay allows. */
  idle: 10_000,
  /** The relay cut off the first query, or its answer was malformed (our choice: a dial's longest back-off). */
  unsupported: 600_000,
};

export type PresenceInput<Dial> =
  | { readonly type: 'Asked'; readonly dial: Dial }
  | { readonly type: 'Opened' }
  | { readonly type: 'Received'; readonly message: Uint8Array }
  /** The connection has ended, or did not open. */
  | { readonly type: 'Lost' }
  /** The node closes, or its connections may have died unnoticed. */
  | { readonly type: 'Reset' }
  | { readonly type: 'TimerFired' };

export type PresenceEffect<Dial> =
  | { readonly type: 'Open' }
  | { readonly type: 'Send'; readonly message: Uint8Array }
  /** End the connection and the timer, and report nothing more of either. */
  | { readonly type: 'Close' }
  | { readonly type: 'Decide'; readonly dial: Dial; readonly shouldDial: boolean }
  /** Set the only timer, replacing an earlier one. */
  | { readonly type: 'SetTimer'; readonly delayMs: number };

export class PresenceBatcher<Dial extends { readonly call: string }> {
  #state: keyof typeof STATE_MS | 'closed' = 'closed';
  /** The dials for the next query, at most `MAX_CALLS`. */
  #queued: Dial[] = [];
  /** The dials of the query that awaits its answer. */
  #sent: readonly Dial[] = [];
  /** Whether the relay has answered on this connection. */
  #hasAnswered = false;
  #effects: PresenceEffect<Dial>[] = [];

  get isClosed(): boolean {
    return this.#state === 'closed';
  }

  /** Each `Asked` leads to one `Decide`. */
  step(input: PresenceInput<Dial>): readonly PresenceEffect<Dial>[] {
    this.#effects = [];
    this.#dispatch(input);
    return this.#effects;
  }

  #dispatch(input: PresenceInput<Dial>): void {
    switch (input.type) {
      case 'Asked':
        return this.#onAsked(input.dial);
      case 'Opened':
        return this.#ask();
      case 'Received':
        return this.#onReceived(input.message);
      case 'Lost':
        return this.#onLost();
      case 'Reset':
        return this.#close();
      case 'TimerFired':
        return this.#state === 'pausing' ? this.#ask() : this.#close();
      default:
        assertNever(input);
    }
  }

  #onAsked(dial: Dial): void {
    if (this.#state === 'unsupported' || this.#queued.length >= MAX_CALLS) return this.#decide(dial, true);
    this.#queued.push(dial);
    if (this.#state === 'idle') this.#ask();
    if (this.#state !== 'closed') return;
    this.#effects.push({ type: 'Open' });
    this.#enter('opening');
  }

  #ask(): void {
    if (this.#queued.length === 0) return this.#enter('idle');
    this.#sent = this.#queued;
    this.#queued = [];
    this.#effects.push({ type: 'Send', message: encodeQuery(this.#sent.map(({ call }) => call)) });
    this.#enter('asking');
  }

  #onReceived(message: Uint8Array): void {
    const verdicts = this.#state === 'asking' ? decodeAnswer(message, this.#sent.length) : undefined;
    if (verdicts === undefined) return this.#onLost();
    for (const [at, dial] of this.#sent.entries()) this.#decide(dial, verdicts[at] !== false);
    this.#sent = [];
    this.#hasAnswered = true;
    this.#enter('pausing');
  }

  #onLost(): void {
    const isUnsupported = this.#state === 'asking' && !this.#hasAnswered;
    this.#close();
    if (isUnsupported) this.#enter('unsupported');
  }

  #close(): void {
    this.#effects.push({ type: 'Close' });
    for (const dial of [...this.#sent, ...this.#queued]) this.#decide(dial, true);
    this.#sent = [];
    this.#queued = [];
    this.#hasAnswered = false;
    this.#state = 'closed';
  }

  #decide(dial: Dial, shouldDial: boolean): void {
    this.#effects.push({ type: 'Decide', dial, shouldDial });
  }

  #enter(state: keyof typeof STATE_MS): void {
    this.#state = state;
    this.#effects.push({ type: 'SetTimer', delayMs: STATE_MS[state] });
  }
}
