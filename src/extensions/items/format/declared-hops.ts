/**
 * The hop limit that a version declares under `pass` (docs/protocol/items.md#edits-under-pass). A signed version has
 * no field for it, so the limit is a margin of `keepUntil` over `expires`. That margin also depends on the
 * version's number, so a later version that inherits `keepUntil` declares nothing. Sans-I/O.
 */
import type { Version } from './item-format.ts';

const LIMITS = 16;
const NUMBERS = 4_096;

/**
 * @param until the `keepUntil` of the earlier versions. If it is too late for the margin, nothing is declared
 * @param hops the limit to declare, if any
 */
export function keepUntilOf(version: number, expires: number, until: number, hops: number | undefined): number {
  const declaring = hops === undefined ? expires : expires + (version % NUMBERS) * LIMITS + hops;
  if (declaring >= until) return declaring;
  return hopsIn(version, until - expires) === undefined ? until : until + LIMITS;
}

export function declaredHopsOf({ head, expires }: Version): number | undefined {
  return hopsIn(head.version, head.keepUntil - expires);
}

function hopsIn(version: number, marginMs: number): number | undefined {
  const hops = marginMs - (version % NUMBERS) * LIMITS;
  return hops > 1 && hops < LIMITS ? hops : undefined;
}
