/**
 * Chooses which circuit a relay closes to make room for a new caller, when it already has its maximum number of
 * circuits. Sans-I/O.
 */
import { maxBy } from '../../base/util/fair-eviction.ts';

/**
 * The circuit that a full relay evicts: the newest of the address range with the most, if that has more than the
 * caller's would have. So one range cannot lock out the others. Reservations and standby connections go likewise.
 * @param calls oldest first
 * @param shortCalls a range's recent short circuits. They count too, or reopening could take all slots
 */
export function circuitToEvict<Call extends { readonly hostPrefix: string }>(
  calls: readonly Call[],
  hostPrefix: string,
  shortCalls: (hostPrefix: string) => number = () => 0,
): Call | undefined {
  const shares = new Map<string, number>();
  for (const call of calls)
    shares.set(call.hostPrefix, (shares.get(call.hostPrefix) ?? shortCalls(call.hostPrefix)) + 1);
  const [busiest, most] = maxBy([...shares], ([, share]) => share) ?? ['', 0];
  return most > (shares.get(hostPrefix) ?? shortCalls(hostPrefix)) + 1
    ? calls.findLast((call) => call.hostPrefix === busiest)
    : undefined;
}
