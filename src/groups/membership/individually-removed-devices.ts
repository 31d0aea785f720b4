/**
 * Distinguishes two ways in which a device can have been removed from a group: by another device of the same person
 * that stayed in the group, as when the removed device was lost; or together with all of that person's devices. When
 * the person rejoins, only a device of the second kind is readmitted automatically. The person's own list of devices
 * cannot decide this, because it may be outdated and still name the lost device. Sans-I/O.
 */
import type { EvaluatedGrant, MembershipState } from './log-evaluation-result.ts';
import type { Add, Removal, SignedStatement } from './statement-types.ts';

/**
 * Whether the device that holds this grant was removed individually by its own user, as after its loss: another device
 * of the same person signed the removal, and was not itself leaving the group. False if that person has admitted the
 * removed device again since.
 */
export function isSingledOut({ grants, counted, stored }: MembershipState, grant: EvaluatedGrant): boolean {
  const claimOf = ({ add }: EvaluatedGrant): Add | undefined => {
    const statement = counted.get(add)?.statement;
    return statement?.type === 'add' && statement.isOwn ? statement : undefined;
  };
  const rootOf = (one: EvaluatedGrant): EvaluatedGrant => (claimOf(one) ? rootOf(one.under!) : one);
  const ofPerson = grants.filter((one) => rootOf(one) === rootOf(grant));
  const ageOf = (one: EvaluatedGrant): number => claimOf(one)?.count ?? 0;
  // A node signs grants for its user's other devices automatically, and records in the field `knew` how many of that
  // device's earlier grants it knew to have ended. If that is 0, the signer was unaware that the device had been
  // removed, so the new grant is not a decision to readmit it.
  const isReadmission = (one: EvaluatedGrant): boolean =>
    one.device === grant.device && ageOf(one) > ageOf(grant) && claimOf(one)!.knew !== 0;
  if (grant.ends.some(({ by }) => by === grant.device) || ofPerson.some(isReadmission)) return false;
  // Search all stored statements, including those that do not count. Suppose a person removes one of their own devices,
  // while another member concurrently removes that whole person. The first removal then does not count, but it still
  // shows that the person wanted that device out of the group.
  const statements = [...stored.values()];
  // Collect the person's other devices, so that the removals that they signed can be searched under every grant that
  // they hold, and not only under this person's grants. A device may have joined the group as a separate person before
  // this person claimed it, and may still sign under that earlier grant.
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
 * Whether a device signed this removal because its user was leaving the group with all of their devices. In that case
 * the device signs only removals, with consecutive Lamport timestamps, and the last one removes the device itself. A
 * device that stays in the group rotates the key after a removal. The rotation uses up a timestamp, so the timestamps
 * of that device's removals are not consecutive.
 * @param removals all removals that the device signed under the same grant
 */
function leadsToGoodbye({ place, count }: Removal, removals: readonly Removal[]): boolean {
  const next = removals.find((one) => one.count - count === 1);
  return next !== undefined && (next.ends.includes(place) || leadsToGoodbye(next, removals));
}
