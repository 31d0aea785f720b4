/** The only kind of time by which a device deletes its user's data. `confirmed-clock.ts` reads it. Sans-I/O. */

declare const confirmed: unique symbol;

/** A time that has passed even if the local clock is wrong, in ms since 1970. It is 0 until the first handshake. */
export type ConfirmedTime = number & { readonly [confirmed]: true };

/** A handshake succeeds between clocks that differ by up to this much, so deletion lags the clock by as much. */
export const DELETION_LAG_MS: number = 2 * 24 * 3_600_000;

/** Whether data with this deadline may be deleted. */
export function hasPassed(deadlineMs: number, now: ConfirmedTime): boolean {
  return deadlineMs <= now;
}

/** @param isTrusted whether a handshake has confirmed the clock, or none ever can */
export function confirmedTimeAt(nowMs: number, isTrusted: boolean): ConfirmedTime {
  return (isTrusted ? Math.max(0, nowMs - DELETION_LAG_MS) : 0) as ConfirmedTime;
}
