/** The relay's eviction policy for circuits, which applies when all slots are taken. Sans-I/O. */
import { maxBy } from '../../base/util/fair-eviction.ts';

/**
 * Chooses the circuit to evict for a caller from `hostPrefix`: the newest of the address range with the most circuits,
 * if that range has more than the caller's would have. So one range cannot lock out the others.
 * @param calls oldest first
 * @param shortCalls the number of an address range's recent short-lived circuits. They count too, or eight ranges that
 *   keep closing and reopening circuits would take all slots
 */
export function circuitToEvict<Call extends { readonly hostPrefix: string }>(
  calls: readonly Call[],
  hostPrefix: string,
  shortCalls: (hostPrefix: string) => number,
): Call | undefined {
  const shares = new Map<string, number>();
  for (const call of calls)
    shares.set(call.hostPrefix, (shares.get(call.hostPrefix) ?? shortCalls(call.hostPrefix)) + 1);
  const [busiest, most] = maxBy([...shares], ([, share]) => share)!;
  return most > (shares.get(hostPrefix) ?? shortCalls(hostPrefix)) + 1
    ? calls.findLast((call) => call.hostPrefix === busiest)
    : undefined;
}
