/** Chooses the call that makes room when all places are taken. Pure. */
import { maxBy } from '../../base/util/largest-owner.ts';

/**
 * The call that ends for one more from this address range: the newest of the range that has the most, if that is more
 * than the newcomer's would have. So one range cannot keep the others out.
 * @param calls the oldest first
 * @param endedSoon how many calls of a range ended soon, lately. They count too, or eight ranges that hang up and call
 *   again would take all places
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
