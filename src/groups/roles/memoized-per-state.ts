/** Memoises what follows from a membership log, until the log changes. */
import type { MembershipLog } from '../membership/membership-log.ts';

export function memoizedPerState<T>(compute: (members: MembershipLog) => T): (members: MembershipLog) => T {
  // The list of grants is another object after each merge.
  const known = new WeakMap<MembershipLog['grants'], T>();
  return (members) => {
    if (!known.has(members.grants)) known.set(members.grants, compute(members));
    return known.get(members.grants)!;
  };
}
