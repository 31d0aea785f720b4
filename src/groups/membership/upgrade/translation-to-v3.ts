/**
 * Translates the membership statements of group protocol v1 and v2 into those of v3. The membership rules of v3 then
 * decide which of them are valid. As long as the group's creator is still its owner and has signed no list of admins,
 * those rules give the same members as the rules of v2 did. docs/protocol/appendix-upgrades.md specifies the
 * translation.
 *
 * A translated statement keeps its 16-byte id. Ids in v3 have 32 bytes, so on the wire it is padded with 16 zero bytes.
 * Sans-I/O.
 */
import { isBytes } from '../../../base/util/is-bytes.ts';
import { translateV1, removalsIn } from '../v1/translation-to-v2.ts';
import type { V1Roster } from '../v1/v1-roster.ts';
import { bodyOf } from '../../keys/group-crypto.ts';
import { CREATION } from '../statement-types.ts';
import type { Add, Removal, SignedStatement } from '../statement-types.ts';
import { groupBy } from '../v3/grant-tree.ts';

/**
 * Translates all v1 and v2 statements of a membership log into v3. The result does not depend on the order of the
 * statements.
 * @param roster has the statements of v1
 * @param statements the statements of v2
 */
export function translated(roster: V1Roster, statements: Iterable<SignedStatement>): readonly SignedStatement[] {
  const all = [
    ...translateV1(roster).statements.filter((one) => !isRemoval(one)),
    // Translate v1 removals one at a time. Given several removals of one device by the same author, `removalsIn` would
    // merge them into one statement. They must stay separate: if that author is later removed under v3, the statement
    // that removes the author may list one of them as still valid, and omit another.
    ...roster.statements.flatMap((one) => removalsIn(roster.evaluatedGrants, [one])),
    ...statements,
  ];
  const byId = new Map(all.map((one) => [one.id, one]));
  const byGrant = groupBy(all, ({ statement }) => statement.place);
  /**
   * Translates to v3 one id from a removal's `keeps`, which lists the removed device's statements that stay valid. In
   * v3, removing a device also ends the grants of the link keys in that device's invite links. So if the id is that of
   * a link key's grant, the result also has the ids of the statements that the link key signed, to keep those valid as
   * well.
   */
  const withDependents = (id: string): readonly string[] => {
    const one = byId.get(id);
    if (one === undefined) return [id];
    const isKey = isAdd(one) && one.statement.isKey === true;
    return [one, ...((isKey && byGrant.get(id)) || [])].flatMap(idsOf);
  };
  return all.flatMap((one): readonly SignedStatement[] => {
    if (isRemoval(one)) return partsOf(one, one.statement.keeps.flatMap(withDependents));
    return isAdd(one) ? [grantOf(one), ...impliedAgreement(one, byGrant.get(one.id) ?? [])] : [one];
  });
}

/**
 * Synthesises the `agree` of a claimed device that has invited somebody without signing one. v2 allows that and v3 does
 * not, so the people whom the device admitted would otherwise be lost.
 * @param under the statements that were signed under the device's grant
 */
function impliedAgreement(
  { id, statement: { isOwn, device, count } }: SignedStatement<Add>,
  under: readonly SignedStatement[],
): SignedStatement[] {
  const statements = under.filter(({ by, statement }) => isOwn && by === device && statement.count > count);
  const add = statements.some(({ statement }) => statement.type === 'agree') ? undefined : statements.find(isAdd);
  return add === undefined ? [] : [{ ...add, id: id + id, statement: { type: 'agree', place: id, count: count + 1 } }];
}

/**
 * Translates an `add` statement to group protocol v3. If the statement admits a link key, its field `link` identifies
 * the invite link that contains the key. v3 needs that field, but the v2 decoder drops it, so it is read again from the
 * statement's signed bytes.
 */
function grantOf(add: SignedStatement<Add>): SignedStatement {
  const { link } = add.statement.isKey === true ? (bodyOf(add.signed) as { readonly link?: unknown }) : {};
  return { ...add, statement: { ...add.statement, reign: CREATION, ...(isBytes(link) && { link }) } };
}

/**
 * Translates a removal of group protocol v1 or v2, which may end several grants, into one v3 removal for each grant. In
 * v3 a removal ends a single grant, and whether its signer is allowed to end it is checked for that grant alone.
 */
function partsOf(removal: SignedStatement<Removal>, kept: readonly string[]): readonly SignedStatement<Removal>[] {
  const { place: grantId, count, device, upTo } = removal.statement;
  const [ends, ids] = [endsOf(removal), idsOf(removal)];
  const shared = {
    type: 'remove',
    place: grantId,
    count,
    keeps: [...kept, ...ids],
    upTo,
    knew: ends.length - 1,
  } as const;
  return ends.map((grant, i) => ({
    ...removal,
    id: ids[i]!,
    statement: { ...shared, ends: [grant], isRevocation: device === grant.repeat(2) },
  }));
}

/**
 * The ids of a statement's translations. A removal of several grants becomes one removal for each: all but the first
 * get the id of their grant appended.
 */
function idsOf(one: SignedStatement): readonly string[] {
  const others = isRemoval(one) ? endsOf(one).slice(1) : [];
  return [one.id, ...others.map((grant) => one.id + (grant === CREATION ? 'f'.repeat(one.id.length) : grant))];
}

/**
 * Returns the distinct ids of the grants that a removal statement revokes. Malformed ids are left out, since group
 * protocol v1 allows any string in a removal's list of grants.
 */
function endsOf({ statement }: SignedStatement<Removal>): readonly string[] {
  return [...new Set(statement.ends)].filter((grant) => grant === CREATION || /^[0-9a-f]{32}$/.test(grant));
}

function isAdd(one: SignedStatement): one is SignedStatement<Add> {
  return one.statement.type === 'add';
}

function isRemoval(one: SignedStatement): one is SignedStatement<Removal> {
  return one.statement.type === 'remove';
}
