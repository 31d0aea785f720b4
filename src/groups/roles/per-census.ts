/** Memoises what follows from a membership log, until the log changes. */
import type { Membership } from '../membership/membership.ts';

export function perCensus<T>(compute: (members: Membership) => T): (members: Membership) => T {
  // The list of grants is another object after each merge.
  const known = new WeakMap<Membership['grants'], T>();
  return (members) => {
    if (!known.has(members.grants)) known.set(members.grants, compute(members));
    return known.get(members.grants)!;
  };
}
