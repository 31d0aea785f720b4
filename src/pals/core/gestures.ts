/**
 * Gestures: the messages by which a peer tells another that it has added or dropped it. Each direction is a
 * last-writer-wins register. Gestures are not signed, so nobody can prove a friendship to others:
 * test/rules.md#gestures. Sans-I/O.
 */
import { backoff } from '../../base/util/backoff.ts';

/** `hey`: the sender has added the receiver. `bye`: the sender has dropped the receiver. */
export interface Gesture {
  readonly kind: 'hey' | 'bye';
  /**
   * Rises with every gesture from one peer to another: ms since 1970, or the last `seq` plus one. A safe integer, 0 or
   * more.
   */
  readonly seq: number;
}

/** A gesture on the wire. */
export interface SentGesture extends Gesture {
  /** Identifies the sender's directory, in 32 hex digits. If it changes, the sender has lost its data. */
  readonly incarnation: string;
}

/**
 * The state exchange that both sides send on every new link. It repairs lost gestures, and reveals that a peer has lost
 * its data: test/rules.md#p8.
 */
export interface Hello {
  /** Identifies the sender's directory, as in {@link SentGesture}. */
  readonly incarnation: string;
  /** The sender's last gesture to the receiver. */
  readonly mine: Gesture | null;
  /** The `seq` of the last gesture that the sender has from the receiver. */
  readonly held: number | null;
}

/**
 * Why a gesture is refused. `clock-skew`: its `seq` is too far ahead of this node's clock. `stale`: a newer one has
 * arrived.
 */
export type GestureRefusal = 'clock-skew' | 'full' | 'self' | 'stale';

/**
 * How far a `seq` may be ahead of this node's clock: a day, as for the certificates of links. Without this bound, a
 * gesture that was made under a wrong clock would outrank all later ones. Its sender is refused with `clock-skew`. Once
 * its clock is right, the next retry has a new `seq`.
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

/** The first and the longest delay between retransmissions of a gesture (our choice). */
const RETRY_FIRST_MS = 2_000;
const RETRY_MAX_MS = 60 * 60 * 1000;
/** How long a gesture is retried. Afterwards it is sent only if the two peers connect. */
export const RETRY_FOR_MS: number = 30 * 24 * 60 * 60 * 1000;

/**
 * How long to wait for an acknowledgement: 2 s x 2^attempt, at most an hour. It has 20 % of jitter, so that peers that
 * lost the same friend do not all retry at once.
 * @param attempt Counts from 0.
 * @param permille A random number from 0 to 400.
 */
export function retryDelayMs(attempt: number, permille: number): number {
  const baseMs = backoff(RETRY_FIRST_MS, attempt, RETRY_MAX_MS);
  return Math.round((baseMs * (800 + permille)) / 1000);
}
