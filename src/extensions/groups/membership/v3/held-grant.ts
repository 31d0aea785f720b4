/**
 * Held grants, by which a member keeps the app entries that it had accepted from a device before it heard of that
 * device's removal (docs/protocol/membership.md, "Held grants"). Sans-I/O.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { lastOf, type EvaluatedGrant } from '../log-evaluation-result.ts';
import type { Member } from '../membership-log.ts';
import type { Add } from '../statement-types.ts';
import type { V3Roster } from './v3-roster.ts';

/** Drafts the `add` that makes the device's entries count up to `last`. `undefined` if they are to stay revoked. */
export function heldGrant(
  roster: V3Roster,
  by: PeerId,
  { device, person }: Pick<Member, 'device' | 'person'>,
  last: number,
): Add | undefined {
  const { result: state } = roster;
  const isKnown = roster.members.has(device);
  if (!isKnown && !wasWriter(roster, person)) return undefined;
  // Entries that the device wrote as a reader stay void.
  const voids = state.tree.grantsOf(device).flatMap((grant) => state.coveredOf(grant));
  const after = Math.max(0, ...voids.flatMap(([from, upTo]) => (from < last ? upTo : [])));
  if (after >= last || !isWanted(roster, isKnown ? device : person, last)) return undefined;
  const add = roster.add(by, device, false, roster.nameOf(person));
  // The count leaves room for its removal, which so travels first. If the `add` arrives alone, `knew` denies access.
  return { ...add, count: add.count + 1, knew: 0, isHeld: true, ...(after > 0 && { after }) };
}

/** For a device whose grant the remover has not seen: whether its person was removed, and has never been a reader. */
function wasWriter(roster: V3Roster, person: PeerId): boolean {
  const { result: state } = roster;
  const isOut = [...roster.members.values()].every((member) => member.person !== person || !member.isIn);
  const wasReader = state.tree.grantsOf(person).some((grant) => state.coveredOf(grant).length > 0);
  return roster.members.has(person) && isOut && roster.isRemoved(person) && !wasReader;
}

/** False if the latest remover chose to revoke the entries, or if the device's own goodbye gave them up. */
function isWanted(roster: V3Roster, device: PeerId, last: number): boolean {
  const grants = roster.result.grants.filter((grant) => grant.device === device && grant.isHeld !== true);
  const upTo = ({ ends }: EvaluatedGrant): number => Math.min(...ends.map((end) => lastOf(end.statement, device)));
  const highest = Math.max(...grants.map(upTo));
  const ends = grants.filter((grant) => upTo(grant) === highest).flatMap((grant) => grant.ends);
  if (ends.some(({ statement }) => statement.isFinal === true)) return false;
  return (
    roster.isRemoved(device) || ends.some(({ by, statement }) => by === device && lastOf(statement, device) >= last)
  );
}
