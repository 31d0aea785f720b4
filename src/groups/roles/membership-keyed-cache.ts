/** Memoises a function of a membership log, until the log changes. */
import type { MembershipLog } from '../membership/membership-log.ts';

export function memoizedPerState<T>(compute: (members: MembershipLog) => T): (members: MembershipLog) => T {
  // The membership log builds a new `grants` array whenever it takes in new statements, so that array's identity serves
  // as the cache key.
  const known = new WeakMap<MembershipLog['grants'], T>();
  return (members) => {
    if (!known.has(members.grants)) known.set(members.grants, compute(members));
    return known.get(members.grants)!;
  };
}
