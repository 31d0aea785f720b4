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
   * The timestamp of the last-writer-wins register, which rises with every `hey` or `bye` from one peer to another: ms
   * since 1970, or the previous `seq` plus one. A safe integer, 0 or more.
   */
  readonly seq: number;
}

/** A `hey` or `bye` as it is sent to the peer. */
export interface SentGesture extends Gesture {
  /** The random id of the sender's database, in 32 hex digits. If the id changes, the sender has lost its data. */
  readonly incarnation: string;
}

/**
 * The message that both sides send on every new link, to compare their views of the friendship. It repairs a lost `hey`
 * or `bye`, and reveals that a peer has lost its data: test/rules.md#p8.
 */
export interface Hello {
  /** The random id of the sender's database. If it differs from the last one received, the sender has lost its data. */
  readonly incarnation: string;
  /**
   * The last `hey` or `bye` that this message's sender addressed to its receiver, to say that it added or dropped the
   * receiver as a pal. `null` if there is none.
   */
  readonly mine: Gesture | null;
  /**
   * The timestamp of the last `hey` or `bye` that this message's sender has received from this message's receiver.
   * `null` if there is none.
   */
  readonly held: number | null;
}

/**
 * Why a peer's `hey` or `bye` is refused. `clock-skew`: its `seq` is too far ahead of this node's clock. `full`: the
 * table of pals has no room. `self`: it came from this node. `stale`: a newer one has arrived.
 */
export type GestureRefusal = 'clock-skew' | 'full' | 'self' | 'stale';

/**
 * How far the timestamp (`seq`) of a `hey` or `bye` may be ahead of this node's clock: a day, as for the certificates
 * of the Noise handshake. Without this bound, a gesture that was made under a wrong clock would outrank all later ones.
 * Such a gesture is refused with `clock-skew`. Once the sender's clock is right, its next retry has a new `seq`.
 */
export const MAX_AHEAD_MS: number = 24 * 60 * 60 * 1000;

/**
 * Whether a timestamp is at most {@link MAX_AHEAD_MS} ahead of `nowMs`. Sender and receiver both ignore a `hey` or
 * `bye` that is further ahead.
 */
export function isCredible(seq: number, nowMs: number): boolean {
  return seq <= nowMs + MAX_AHEAD_MS;
}

/**
 * The timestamp for a new `hey` or `bye` to a peer. It is the current time, raised if necessary to exceed `last`, the
 * timestamp of the previous gesture to that peer. It is not raised if that would put it more than {@link MAX_AHEAD_MS}
 * ahead of this node's clock.
 */
export function nextSeq(last: number | undefined, nowMs: number): number {
  return last !== undefined && isCredible(last + 1, nowMs) ? Math.max(last + 1, nowMs) : nowMs;
}

/**
 * Compares a received `hey` or `bye` with the last one stored from the same peer, by the sender's timestamps.
 * @returns `newer` if it replaces the stored one; `same` if it is a retransmission of that one, and is to be
 *   acknowledged again; `stale` if it is out of date; `clock-skew` if its timestamp is too far in the future
 */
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
 * How long to wait for the acknowledgement of a `hey` or `bye`: 2 s x 2^attempt, at most an hour. The delay has 20 % of
 * jitter, so that peers that lost the same friend do not all retry at once.
 * @param attempt Counts from 0.
 * @param permille A random number from 0 to 400.
 */
export function retryDelayMs(attempt: number, permille: number): number {
  const baseMs = backoff(RETRY_FIRST_MS, attempt, RETRY_MAX_MS);
  return Math.round((baseMs * (800 + permille)) / 1000);
}
