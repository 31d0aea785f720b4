/**
 * Distinguishes two ways in which a device can have been removed from a group: by another device of the same person
 * that stayed in the group, as when the removed device was lost; or together with all of that person's devices. When
 * the person rejoins, only a device of the second kind is readmitted automatically. The person's own list of devices
 * cannot decide this, because it may be outdated and still name the lost device. Sans-I/O.
 */
import type { EvaluatedGrant, MembershipState } from './log-evaluation-result.ts';
import type { Add, Removal, SignedStatement } from './statement-types.ts';

/**
 * Whether another device of the same person has removed this grant and stayed in the group, and that person has not
 * admitted the grant's device again since.
 */
export function isSingledOut({ grants, counted, stored }: MembershipState, grant: EvaluatedGrant): boolean {
  const claimOf = ({ add }: EvaluatedGrant): Add | undefined => {
    const statement = counted.get(add)?.statement;
    return statement?.type === 'add' && statement.isOwn ? statement : undefined;
  };
  const rootOf = (one: EvaluatedGrant): EvaluatedGrant => (claimOf(one) ? rootOf(one.under!) : one);
  const ofPerson = grants.filter((one) => rootOf(one) === rootOf(grant));
  const ageOf = (one: EvaluatedGrant): number => claimOf(one)?.count ?? 0;
  // An automatic grant whose signer knew of no removal (`knew` is 0) is no decision to take the device back.
  const isReadmission = (one: EvaluatedGrant): boolean =>
    one.device === grant.device && ageOf(one) > ageOf(grant) && claimOf(one)!.knew !== 0;
  if (grant.ends.some(({ by }) => by === grant.device) || ofPerson.some(isReadmission)) return false;
  // Removals that do not count are evidence, too: a concurrent removal of the whole person invalidates them.
  const statements = [...stored.values()];
  // A device that joined separately, and was claimed later, may sign under a grant of another person.
  const siblings = new Set(ofPerson.map(({ device }) => device).filter((device) => device !== grant.device));
  return grants.some(({ add, device }) => {
    const removals = siblings.has(device) ? removalsUnder(add, statements) : [];
    return removals.some(
      (one) => one.last === undefined && one.ends.includes(grant.add) && !leadsToGoodbye(one, removals),
    );
  });
}

function removalsUnder(grant: string, statements: readonly SignedStatement[]): readonly Removal[] {
  return statements.flatMap(({ statement }) =>
    statement.type === 'remove' && statement.place === grant ? statement : [],
  );
}

/**
 * Whether a removal is part of leaving with all devices: its author's next statements are removals, up to a goodbye.
 * After any other removal, the author rotates the key, which leaves a gap in the Lamport timestamps of its removals.
 * @param removals all that were signed under the same grant
 */
function leadsToGoodbye({ place, count }: Removal, removals: readonly Removal[]): boolean {
  const next = removals.find((one) => one.count - count === 1);
  return next !== undefined && (next.ends.includes(place) || leadsToGoodbye(next, removals));
}
