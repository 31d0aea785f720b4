/**
 * Held grants, by which a member keeps the messages that it had accepted from a device before it heard of that device's
 * removal (docs/protocol/membership.md, "Held grants"). Sans-I/O.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { lastOf, type EvaluatedGrant } from '../log-evaluation-result.ts';
import type { HeldDevice } from '../membership-log.ts';
import type { Add, SignedStatement } from '../statement-types.ts';
import type { V3Roster } from './v3-roster.ts';

/** Drafts the `add` that makes the device's entries count up to `last`. `undefined` if they are to stay revoked. */
export function heldGrant(roster: V3Roster, by: PeerId, held: HeldDevice): Add | undefined {
  const { result: state } = roster;
  const { device, person, last } = held;
  // Entries that the device wrote as a reader stay void.
  const voids = state.tree.grantsOf(device).flatMap((grant) => state.coveredOf(grant));
  const after = Math.max(0, ...voids.flatMap(([from, upTo]) => (from < last ? upTo : [])));
  if (after >= last) return undefined;
  const isAdmitted = state.grants.some((grant) => grant.device === device && grant.isHeld !== true);
  const cut = isAdmitted ? undefined : cutAdmissionOf(roster, held);
  if (isAdmitted ? !isWanted(roster, held) : cut === undefined) return undefined;
  const add = roster.add(by, device, false, cut && !roster.hasName(person) ? cut.name : roster.nameOf(person));
  // The count leaves room for its removal, which so travels first. If the `add` arrives alone, `knew` denies access.
  return { ...add, count: add.count + 1, knew: 0, isHeld: true, ...(after > 0 && { after }) };
}

/** False if the latest remover chose to revoke the entries, or if the device's own goodbye gave them up. */
function isWanted(roster: V3Roster, { device, last }: HeldDevice): boolean {
  const grants = roster.result.grants.filter((grant) => grant.device === device && grant.isHeld !== true);
  const upTo = ({ ends }: EvaluatedGrant): number => Math.min(...ends.map((end) => lastOf(end.statement, device)));
  const highest = Math.max(...grants.map(upTo));
  const ends = grants.filter((grant) => upTo(grant) === highest).flatMap((grant) => grant.ends);
  if (ends.some(({ statement }) => statement.isFinal === true)) return false;
  return (
    roster.isRemoved(device) || ends.some(({ by, statement }) => by === device && lastOf(statement, device) >= last)
  );
}

/**
 * The `add` of a device whose admission has stopped counting, as a newcomer's does if its inviter's remover had not
 * seen it. `undefined` if that remover chose to revoke, or if the device's person has been a reader.
 */
function cutAdmissionOf({ result, statements }: V3Roster, { device, person }: HeldDevice): Add | undefined {
  if (result.tree.grantsOf(person).some((grant) => result.coveredOf(grant).length > 0)) return undefined;
  const restricted = statements.flatMap(({ statement }) => (statement.type === 'restrict' ? statement.grant : []));
  const mayStay = (add: SignedStatement | undefined): boolean => {
    if (add === undefined || restricted.includes(add.id)) return false;
    const { place } = add.statement;
    const parent = result.grants.find((grant) => grant.add === place);
    return parent?.ends.every(({ statement }) => statement.isFinal !== true) ?? mayStay(result.stored.get(place));
  };
  for (const one of statements) {
    const { statement: add } = one;
    if (add.type === 'add' && add.device === device && add.isHeld !== true && mayStay(one)) return add;
  }
  return undefined;
}
