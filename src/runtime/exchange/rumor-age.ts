/**
 * The age of a rumor in an open network: the time for which nodes have held it, each by its own clock. It leaves out
 * the time on links, and so is a lower bound. Frames, the log and the journal have it in this code of 15 bits:
 *
 *     bits 0 to 12   a count
 *     bit 13         the count is of minutes, and otherwise of tenths of a second
 *     bit 14         every node since the author has added its time
 *
 * So 0 says nothing, which is what a node of 0.12 sends. Sans-I/O.
 */
import type { Birth } from '../../base/delivery-order.ts';

const COUNT_BITS = 0x1fff;
const IN_MINUTES = 0x2000;
const IS_COMPLETE = 0x4000;
const TENTH_MS = 100;
export const MINUTE_MS = 60_000;

/** The age of a rumor at its author. */
export const NEWBORN: number = IS_COMPLETE;

/** Rounds down, so that the age stays a lower bound. */
export function encodeAge(ms: number, isComplete: boolean): number {
  const tenths = Math.floor(Math.max(0, ms) / TENTH_MS);
  const count = tenths <= COUNT_BITS ? tenths : IN_MINUTES | Math.min(COUNT_BITS, Math.floor(ms / MINUTE_MS));
  return isComplete ? IS_COMPLETE | count : count;
}

export function msOfAge(age: number): number {
  return (age & COUNT_BITS) * ((age & IN_MINUTES) === 0 ? TENTH_MS : MINUTE_MS);
}

export function isCompleteAge(age: number): boolean {
  return (age & IS_COMPLETE) !== 0;
}

export function birthOf(age: number, arrivedMs: number): Birth {
  return { atMs: arrivedMs - msOfAge(age), isComplete: isCompleteAge(age) };
}

/**
 * Chooses between the claims of two copies. The lower age counts, so that one neighbour cannot make a rumor old. An
 * incomplete age would make every rumor new, so it never replaces a complete one.
 * @param isCoarse under `pass`, where no age is complete
 */
export function youngerOf(known: Birth, copy: Birth, isCoarse: boolean): Birth {
  return copy.atMs > known.atMs && (copy.isComplete || isCoarse) ? copy : known;
}
