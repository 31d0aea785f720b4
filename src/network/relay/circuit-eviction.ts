/**
 * Chooses which circuit a relay closes to make room for a new caller, when it already has its maximum number of
 * circuits. Sans-I/O.
 */
import { maxBy } from '../../base/util/fair-eviction.ts';

/**
 * Chooses the circuit that a full relay evicts for a new caller from the IP address range `hostPrefix`. It is the
 * newest circuit of the range that has the most, provided that this range has more than the caller's range would have.
 * So one range cannot lock out the others. Reservations and standby connections are evicted in the same way.
 * @param calls the relay's circuits, oldest first
 * @param shortCalls the number of an address range's recent short-lived circuits. They count too, or a few ranges could
 *   take all slots by closing and reopening circuits all the time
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
