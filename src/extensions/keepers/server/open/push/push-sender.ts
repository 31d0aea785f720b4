/** The keeper's port to the push services. Types only. */
import type { PushTarget } from '../../../push-wire.ts';

/** `gone`: the subscription has ended. `busy` is tried again, and `refused` is not. */
export type PushOutcome = 'sent' | 'gone' | 'busy' | 'refused';

export interface PushResult {
  readonly outcome: PushOutcome;
  /** The service's `Retry-After`. */
  readonly retryMs?: number;
}

export interface PushSender {
  /** The public VAPID key. */
  readonly key: Uint8Array;
  /** Names that fit a key of the database. Each service has a queue of its own. */
  readonly services: readonly string[];
  /** `undefined` for an endpoint that must not be called. */
  serviceOf(endpoint: string): string | undefined;
  /** Resolves within 10 seconds, and never rejects. */
  send(target: PushTarget, nowMs: number): Promise<PushResult>;
  /** Ends the requests that are under way. */
  close(): void;
}
