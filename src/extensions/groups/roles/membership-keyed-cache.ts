/** Memoises a function of a membership log, until the log changes. */
import type { MembershipLog } from '../membership/membership-log.ts';

export function memoizedPerState<T>(compute: (members: MembershipLog) => T): (members: MembershipLog) => T {
  // The list of grants is a new object after each merge, so it serves as the cache key.
  const known = new WeakMap<MembershipLog['grants'], T>();
  return (members) => {
    if (!known.has(members.grants)) known.set(members.grants, compute(members));
    return known.get(members.grants)!;
  };
}
