/**
 * Gestures: the messages by which a peer tells another that it has added or dropped it. Each direction is a
 * last-writer-wins register. Gestures are not signed, so nobody can prove a friendship to others:
 * test/rules.md#gestures. Sans-I/O.
 */
import { backoff } from '../../base/util/backoff.ts';

/** `hey`: the sender has added the receiver. `bye`: the sender has dropped the receiver. */
export interface Gesture {
  readonly kind: 'hey' | 'bye';
  /** The last-writer-wins timestamp: ms since 1970, or the previous `seq` plus one. A safe integer, 0 or more. */
  readonly seq: number;
}

/** A `hey` or `bye` as it is sent to the peer. */
export interface SentGesture extends Gesture {
  /** The random id of the sender's database, in 32 hex digits. If the id changes, the sender has lost its data. */
  readonly incarnation: string;
}

/** Both sides send it on every new link. It repairs a lost `hey` or `bye`, and reveals lost data: test/rules.md#p8. */
export interface Hello {
  /** The random id of the sender's database. If it differs from the last one received, the sender has lost its data. */
  readonly incarnation: string;
  /** The sender's last gesture to the receiver. */
  readonly mine: Gesture | null;
  /** The `seq` of the last gesture that the sender has from the receiver. */
  readonly held: number | null;
}

/** `clock-skew`: `seq` is too far ahead. `full`: no room. `self`: from this node. `stale`: a newer one came. */
export type GestureRefusal = 'clock-skew' | 'full' | 'self' | 'stale';

/**
 * How far a gesture's `seq` may be ahead of the clock: a day, as for Noise certificates. Otherwise one that was made
 * under a wrong clock would outrank all later ones.
 */
export const MAX_AHEAD_MS: number = 24 * 60 * 60 * 1000;

/** Whether a `seq` is at most {@link MAX_AHEAD_MS} ahead. Both sides ignore a gesture that is further ahead. */
export function isCredible(seq: number, nowMs: number): boolean {
  return seq <= nowMs + MAX_AHEAD_MS;
}

/** The `seq` of a new gesture: the current time, or `last` plus one if that is higher and credible. */
export function nextSeq(last: number | undefined, nowMs: number): number {
  return last !== undefined && isCredible(last + 1, nowMs) ? Math.max(last + 1, nowMs) : nowMs;
}

/** Compares a received gesture with the stored one. `same`: a retransmission, which is acknowledged again. */
export function compare(
  held: Gesture | null,
  given: Gesture,
  nowMs: number,
): 'newer' | 'same' | 'stale' | 'clock-skew' {
  if (!isCredible(given.seq, nowMs)) return 'clock-skew';
  if (held === null || given.seq > held.seq || !isCredible(held.seq, nowMs)) return 'newer';
  return given.seq === held.seq && given.kind === held.kind ? 'same' : 'stale';
}

/** The first and the longest delay between retransmissions of a `hey` or `bye` (our choice). */
const RETRY_FIRST_MS = 2_000;
const RETRY_MAX_MS = 60 * 60 * 1000;
/** How long an unacknowledged `hey` or `bye` is retransmitted. Afterwards it is sent only if the two peers connect. */
export const RETRY_FOR_MS: number = 30 * 24 * 60 * 60 * 1000;

/**
 * The wait for a gesture's acknowledgement: 2 s x 2^attempt, at most an hour, with 20 % of jitter.
 * @param attempt counts from 0
 * @param permille a random number from 0 to 400
 */
export function retryDelayMs(attempt: number, permille: number): number {
  const baseMs = backoff(RETRY_FIRST_MS, attempt, RETRY_MAX_MS);
  return Math.round((baseMs * (800 + permille)) / 1000);
}
