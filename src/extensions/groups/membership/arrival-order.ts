/**
 * The order in which this device has heard of grants and of removals. Lamport timestamps are per person, so nothing
 * else orders one member's link against another's removal. It is local, and never decides who is a member. Sans-I/O.
 */
import type { Expulsion, MembershipLog } from './membership-log.ts';

/** Grants are named by this many hex digits (our choice: too many for a member to sign a second one that matches). */
const ID_DIGITS = 16;

/** Oldest first, with at most two entries for each grant in the log. Empty while nobody is removed. */
export type ArrivalOrder = readonly string[];

/** Appends what is new in the log. A removal counts as later than a link that arrives with it, which fails closed. */
export function withArrivals(order: ArrivalOrder, members: MembershipLog): ArrivalOrder {
  const { expulsions = [] } = members;
  if (expulsions.length === 0) return [];
  const current = new Set([...members.grants.map(({ id }) => grantEntry(id)), ...expulsions.map(removalEntry)]);
  return [...new Set([...order.filter((entry) => current.has(entry)), ...current])];
}

export function arrivedAfter(order: ArrivalOrder, removal: Expulsion, grant: string): boolean {
  return order.indexOf(removalEntry(removal)) > order.indexOf(grantEntry(grant));
}

function grantEntry(grant: string): string {
  return grant.slice(0, ID_DIGITS);
}

function removalEntry({ grant }: Expulsion): string {
  return `-${grantEntry(grant)}`;
}
